version: 2
updates:
  # Run `make lock` on such a branch: a test fails until requirements*.txt follow uv.lock.
  - package-ecosystem: uv
    directory: /
    schedule:
      interval: weekly
    allow:
      - dependency-type: all
    groups:
      python:
        patterns: ["*"]
  - package-ecosystem: gomod
    directories: [/agent, /lab]
    schedule:
      interval: weekly
    groups:
      go:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
