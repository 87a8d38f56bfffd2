# Node settings that enable this plugin.
plugins:
  path: [FOLDER]
  authenticator: [my_plugin]
  options:
    my_plugin: {file: keys.txt}
