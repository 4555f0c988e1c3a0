# The warnings, untested objects and downtime that the manifest check accepts. Commit this file.
# "vitest -u" or ORRERY_UPDATE=1 rewrites it, without any comments that you add.

format: 1
experiments: [deploy, drain]
warnings:
  - object: Deployment/default/web
    cause: missing-topology
    detail: rack
    experiments: [deploy]
untested:
  - object: Service/default/web
    experiments: [deploy]
downtime:
  Deployment/default/web:
    drain: 5s
  StatefulSet/default/db:
    drain: until-node-returns
