options:
  hooks:
    type: string
    default: "{}"
    description: A JSON object that maps hook names to shell commands.
  number:
    type: int
  flag:
    type: boolean
    default: false
