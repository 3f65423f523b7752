sh:
  description: Run a shell command with the hook tools on PATH and return its output.
  params:
    command:
      type: string
  required: [command]
  additionalProperties: false
python:
  description: Run Python code with `charm` in scope and return its `result` variable.
  params:
    code:
      type: string
  required: [code]
