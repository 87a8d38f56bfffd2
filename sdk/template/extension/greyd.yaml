# Node settings that enable this plugin.
plugins:
  path: [FOLDER]
  extension: [my_plugin]
  options:
    my_plugin: {prefix: orders/}
