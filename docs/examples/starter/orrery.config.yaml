# yaml-language-server: $schema=node_modules/kube-orrery/docs/reference/orrery.config.schema.json
# Cluster options for the orrery command. With the line above, editors complete and check them.
check:
  failOn: error
