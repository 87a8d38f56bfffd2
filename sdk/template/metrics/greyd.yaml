# Node settings that enable this plugin.
plugins:
  path: [FOLDER]
  metrics: [prometheus, my_plugin]
  options:
    my_plugin: {period: 200ms}
