image: nginx:1.26
replicas: 2
# The name of the Service. Default: that of the release.
serviceName: ""
# The script that the hook runs once the database is up.
migration: echo migrated
