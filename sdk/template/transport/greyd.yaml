# Node settings that enable this plugin.
plugins:
  path: [FOLDER]
  transport: my_plugin
