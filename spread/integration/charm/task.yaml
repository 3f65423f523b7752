summary: Deploy the packed charm, operate it, and integrate each endpoint

execute: |
  cd "$PROJECT_PATH"
  make integration ARGS="--charm $CRAFT_ARTIFACT $ARGS"
