type: charm
platforms:
  ubuntu@22.04:amd64:
  ubuntu@24.04:amd64:
  ubuntu@22.04:arm64:
  ubuntu@24.04:arm64:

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
      {
        echo "Go $(go env GOVERSION GOROOT | xargs)"
        go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' . | sort -u
      } | while read -r name version folder; do
        printf '\n==== %s %s ====\n\n' "$name" "$version"
        find "$folder/" -maxdepth 1 -type f "(" -iname "licen[cs]e*" -o -iname "copying*" -o -iname "notice*" ")" -exec cat {} +
      done >"$CRAFT_PART_INSTALL/pod-agent-licenses.txt"
    prime: [bin/pod-agent, pod-agent-licenses.txt]
  charm:
    plugin: charm
    source: .
    override-pull: *fresh-source
    charm-entrypoint: src/charm.py
    charm-requirements: [requirements.txt]
    # requirements.txt pins every package, so pip does no dependency resolution.
    charm-strict-dependencies: true
    # Install wheels: building from source would need compilers and unpinned build tools.
    charm-binary-python-packages:
      - annotated-types
      - anyio
      - async-timeout
      - boto3
      - botocore
      - cffi
      - charmlibs-interfaces-tls-certificates
      - cronsim
      - cryptography
      - exceptiongroup
      - h11
      - h2
      - hpack
      - httpcore2
      - httpx2
      - httpx2-jsfetch
      - hyperframe
      - idna
      - jinja2
      - jmespath
      - lightkube
      - lightkube-models
      - markupsafe
      - msgspec
      - object-storage-charmlib
      - obstore
      - opentelemetry-api
      - opentelemetry-sdk
      - opentelemetry-semantic-conventions
      - ops
      - ops-tracing
      - pycparser
      - pydantic
      - pydantic-core
      - python-dateutil
      - pyyaml
      - redis
      - s3transfer
      - six
      - tenacity
      - truststore
      - typing-extensions
      - typing-inspection
      - tzdata
      - urllib3
      - websocket-client
      - wsproto
    # Juju unpacks and syncs each file whenever a pod starts, so the charm ships few files, precompiled.
    # The bytecode is hash-based, because unpacking resets the modification times.
    override-build: |
      craftctl default
      cd "$CRAFT_PART_SRC"
      charm_version=10
      # A hash of the source follows the number, because units compare this file to detect a refresh.
      find agent src templates dispatch requirements.txt -type f ! -name "*.pyc" | LC_ALL=C sort | xargs sha256sum |
        sha256sum | cut -c 1-12 | sed "s/^/$charm_version+/" >"$CRAFT_PART_INSTALL/version"
      cd "$CRAFT_PART_INSTALL"
      find src venv -depth -name __pycache__ -exec rm -r {} ";"
      cd venv
      # These parts of obstore need packages that the charm does not ship.
      rm -rf obstore/auth obstore/fsspec.py
      rm -rf bin _distutils_hack distutils-precedence.pth pip pip-* pkg_resources setuptools setuptools-*
      find . -name "*.pyi" -delete -o -name py.typed -delete
      find . -path "./*.dist-info/*" "(" -name INSTALLER -o -name RECORD -o -name REQUESTED -o -name WHEEL ")" -delete
      # Remove code that is never imported. cryptography needs only the extension module of cffi.
      rm -rf cffi pycparser websocket/tests _yaml markupsafe/_speedups.c
      rm -rf ops/lib ops/testing.py ops/_private/harness.py cryptography/fernet.py cryptography/hazmat/primitives/twofactor
      rm -rf boto3/data boto3/examples botocore/cacert.pem dateutil/zoneinfo tzdata urllib3/contrib/emscripten
      # Of the Kubernetes API groups, keep those that the charm or lightkube itself imports.
      find lightkube/models lightkube/resources -regextype posix-extended -regex ".*_v[0-9].*" \
        ! -regex ".*/(apiextensions|apps|authentication|autoscaling|core|meta|policy)_v1.py" -delete
      # Of botocore's descriptions of services, keep what an S3 client reads. It reads them from a folder.
      find botocore/data -mindepth 1 -maxdepth 1 -type d ! -name s3 -exec rm -r {} +
      rm botocore/data/s3/*/examples-* botocore/data/s3/*/paginators-* botocore/data/s3/*/waiters-*
      gzip -fn botocore/data/endpoints.json
      sed -i '/^BOTOCORE_ROOT = /s|$|.replace("packages.zip/", "")|' botocore/__init__.py
      # These packages go into a zip archive below, but their extension modules must load from a folder.
      sed -i '$a __path__.append(__path__[0].replace("packages.zip/", ""))' cryptography/hazmat/bindings/__init__.py
      sed -i '1i __path__.append(__path__[0].replace("packages.zip/", ""))' msgspec/__init__.py yaml/__init__.py
      cd ..
      # The charm's packages go into src.zip, with their source for tracebacks. Dependencies keep only bytecode.
      python3 -m compileall -q --invalidation-mode unchecked-hash -b venv
      find venv -name "*.py" -delete
      mkdir venv/src
      for init in src/*/__init__.py; do
        python3 -m compileall -q --invalidation-mode unchecked-hash -b "${init%/*}"
        mv "${init%/*}" venv/src
      done
      python3 -m compileall -q --invalidation-mode checked-hash src
      cd venv
      # Pure Python packages go into a zip archive. The tracing packages get a separate one (see dispatch).
      mkdir -p packages tracing/opentelemetry
      mv ops_tracing* opentelemetry_sdk-* opentelemetry_semantic_conventions-* tracing
      mv opentelemetry/_logs opentelemetry/metrics opentelemetry/sdk opentelemetry/semconv tracing/opentelemetry
      mv ./*.dist-info annotated_types charmlibs cronsim cryptography jinja2 msgspec object_storage opentelemetry ops \
        pydantic redis tenacity typing_extensions.pyc typing_inspection websocket yaml packages
      mv boto3 botocore dateutil jmespath s3transfer urllib3 packages
      mv anyio h11 h2 hpack httpcore2 httpx2 hyperframe idna lightkube truststore wsproto packages
      [ ! -e exceptiongroup ] || mv exceptiongroup packages
      [ ! -e six.pyc ] || mv six.pyc packages
      mkdir -p botocore cryptography/hazmat/bindings msgspec ops yaml
      echo "charmcraft detects the framework by this folder. The package is in packages.zip." >ops/README
      mv packages/botocore/data botocore
      mv packages/msgspec/*.so msgspec
      mv packages/yaml/*.so yaml
      mv packages/cryptography/hazmat/bindings/*.so cryptography/hazmat/bindings
      python3 - <<'END'
      import pathlib, shutil, zipfile
      for folder in map(pathlib.Path, ("packages", "tracing", "src")):
          # Uncompressed, so that hooks need not inflate it.
          with zipfile.ZipFile(f"{folder}.zip", "w", strict_timestamps=False) as archive:
              for path in sorted(folder.rglob("*")):
                  archive.write(path, path.relative_to(folder))
          shutil.rmtree(folder)
      END
      mv src.zip ..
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
