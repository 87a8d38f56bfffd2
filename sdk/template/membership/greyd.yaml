# Node settings that enable this plugin. Use the same plugin and options on all nodes.
plugins:
  path: [FOLDER]
  membership: my_plugin
  options:
    my_plugin: {interval: 500ms, suspect_after: 2s, dead_after: 8s}
