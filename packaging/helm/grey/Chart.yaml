apiVersion: v2
name: grey
description: A strongly consistent, sharded key-value store
type: application
# The chart's own version. The value `image` selects the version of Grey.
version: 0.3.0
# The version of Grey that the chart is tested with.
appVersion: "0.5.0"
kubeVersion: ">=1.30.0-0"
