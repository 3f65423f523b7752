type: charm
platforms:
  ubuntu@26.04:amd64:
  ubuntu@26.04:arm64:

parts:
  # A static binary, which the charm pushes into both containers of each pod.
  pod-agent:
    plugin: go
    source: agent
    # A later pack would otherwise keep the files that were deleted since the first, and build with them.
    override-pull: &fresh-source |
      find "$CRAFT_PART_SRC" "$CRAFT_PART_BUILD" -mindepth 1 -delete
      craftctl default
      cp -a "$CRAFT_PART_SRC/." "$CRAFT_PART_BUILD"
    build-snaps: [go/1.27/stable]
    build-environment:
      - CGO_ENABLED: "0"
      - GOFLAGS: -trimpath -ldflags=-s
    # The binary contains the Go runtime and modules, whose licences must be distributed with it.
    override-build: |
      craftctl default
      "$CRAFT_PROJECT_DIR/scripts/go-licenses" >"$CRAFT_PART_INSTALL/pod-agent-licenses.txt"
    prime: [bin/pod-agent, pod-agent-licenses.txt]
  charm:
    plugin: uv
    source: .
    override-pull: *fresh-source
    build-snaps: [astral-uv]
    build-environment:
      # Install wheels: building from source would need compilers and unpinned build tools.
      - UV_NO_BUILD: "1"
      # The script compiles what it keeps.
      - UV_COMPILE_BYTECODE: "0"
    override-build: |
      craftctl default
      python3 "$CRAFT_PART_SRC/scripts/assemble.py" "$CRAFT_PART_SRC" "$CRAFT_PART_INSTALL"
    # lib is not shipped: it is for client charms.
    # charmcraft adds metadata, config, actions and the manifest.
    prime:
      - LICENSE
      - dispatch
      - icon.svg
      - requirements.txt
      - src
      - src.zip
      - templates
      - venv
      - version
