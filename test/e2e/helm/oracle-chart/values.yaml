# Marks every object, so that it shows which command has written it.
mark: none
# The name of a ConfigMap.
name: first
service: true
kept: true
replicas: 1
image: example/web:1
# The Deployment's selector, which is immutable.
selector: a
widget: true
job: ''
# The events at which a hook fails, and at which it never ends.
fail: ''
hang: ''
policy: before-hook-creation
