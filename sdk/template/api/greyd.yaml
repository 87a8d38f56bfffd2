# Node settings that enable this plugin.
plugins:
  path: [FOLDER]
  api: [http, my_plugin]
  options:
    my_plugin: {address: "127.0.0.1:707NODE"}
