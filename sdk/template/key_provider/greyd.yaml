# Node settings that enable this plugin.
security:
  encryption: {key_provider: my_plugin}
plugins:
  path: [FOLDER]
  options:
    my_plugin: {source: build/test.key}
