sh:
  description: Run a shell command with the hook tools on PATH and say what it printed.
  params:
    command:
      type: string
  required: [command]
  additionalProperties: false
python:
  description: Run Python code; it sees the charm as `charm` and gives back `result`.
  params:
    code:
      type: string
  required: [code]
