type: charm
parts:
  charm:
    plugin: charm
    # The charm on Charmhub carries its packages compiled.
    override-build: |
      craftctl default
      cd "$CRAFT_PART_INSTALL"
      python3 -m compileall -q -f --invalidation-mode unchecked-hash venv
