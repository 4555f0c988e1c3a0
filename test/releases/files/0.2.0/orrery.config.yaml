# yaml-language-server: $schema=node_modules/kube-orrery/docs/reference/orrery.config.schema.json
check:
  failOn: warning
  experiments: [drain]
  maxOutage: 10m
  suppress:
    - { object: StatefulSet/default/db, experiment: drain, reason: The database has one replica. }
nodes: 2
kubernetesVersion: '1.33'
images:
  - { image: busybox, readyAfter: 5s }
warnings:
  unused-profile: 'off'
