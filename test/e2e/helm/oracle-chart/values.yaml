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
# The kind of a second workload, and how often its container crashes before it becomes ready.
workload: ''
workloadImage: busybox
crashes: 0
cpu: 10m
claim: false
# What public charts have: Lists, nulls, repeated keys and so on.
quirks: false
# A CRD for another kind Widget among the templates, and from the next revision an instance.
namesake: false
# Replaces the test hooks with two Pods, the second of which ends with this command.
testPods: ''
# How many identical copies of a ConfigMap the chart renders.
copies: 0
