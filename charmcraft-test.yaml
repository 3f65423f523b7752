# For `charmcraft test`, which packs the charm, and runs the task in spread/integration on a machine from spread/.extension.
backends:
  craft:
    type: craft
    systems: [ubuntu-26.04]

suites:
  spread/integration/:
    summary: The integration tests on MicroK8s
    environment:
      # As for `make controller` and `make integration`.
      JUJU: '$(HOST: echo "${JUJU:-}")'
      ARGS: '$(HOST: echo "${ARGS:-}")'
    prepare: |
      cd "$PROJECT_PATH"
      # Juju's snap reads only files of its own user, and the copy keeps the owners of the original.
      chown -R root: .
      apt-get update
      apt-get install --yes make
      make controller JUJU="$JUJU"

exclude: [.git, .venv, .tox, .cache, .pytest_cache, .ruff_cache, __pycache__]

kill-timeout: 2h
