options:
  hooks:
    type: string
    default: "{}"
    description: JSON, from the name of a hook to the shell command that it runs.
  number:
    type: int
  flag:
    type: boolean
    default: false
