# Node settings that enable this plugin. It does not replicate, so cluster.sh starts one node:
# nodes: 1
plugins:
  path: [FOLDER]
consensus:
  engine: my_plugin
