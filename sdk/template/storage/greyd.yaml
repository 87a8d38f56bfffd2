# Node settings that enable this plugin.
plugins:
  path: [FOLDER]
storage:
  engine: my_plugin
