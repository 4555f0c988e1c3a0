/** A Deployment of the image `example/<name>`, and a Service of the same name. */
export const createApp = (name: string, { port = 80, container = '', pod = '', behaviour = '', replicas = 1 } = {}) => `
{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}}, spec: {replicas: ${replicas}, selector: {matchLabels: {app: ${name}}},
  template: {metadata: {labels: {app: ${name}}, annotations: {orrery.dev/behaviour: '${behaviour}'}},
    spec: {containers: [{name: main, image: 'example/${name}:1', ${container}}], ${pod}}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${name}}, ports: [{port: ${port}}]}}
---`

export const setVariable = (name: string, value: string) => `env: [{name: ${name}, value: '${value}'}]`
