import { expect, test } from 'vitest'
import { core, deployment, listDetails } from '../lint.ts'

const IMAGE = 'image: shop/web:1'
const service = (app: string, port = 80) =>
  core('Service', 'web', `spec: { selector: { app: ${app} }, ports: [{ port: ${port} }] }`)
const client = (port: number) =>
  deployment('api', `${IMAGE}, env: [{ name: WEB_HOST, value: web }, { name: WEB_PORT, value: '${port}' }]`)
const pulling = (name: string) => deployment('web', IMAGE, `imagePullSecrets: [{ name: ${name} }]`)
const registry = core('Secret', 'registry', 'type: kubernetes.io/dockerconfigjson')
const workloads = [deployment('web', `${IMAGE}, ports: [{ containerPort: 80 }]`), deployment('canary')]

test.each<[string, string[], string[]]>([
  ['a pull secret with a typo', [pulling('registy'), registry], ['imagePullSecret registy']],
  ['a pull secret of the platform', [pulling('platform'), registry], []],
  ['a port that the Service lacks', [service('web'), client(81)], ['variable WEB_PORT 81']],
  ['the port of the Service', [service('web'), client(80)], []],
  ['a Service that selects another workload', [...workloads, service('canary')], ['selected workload canary']],
  ['a port that the Service once had', [service('web', 81), service('web'), client(81)], []],
  ['a Service that has been switched from its namesake', [...workloads, service('web'), service('canary')], []],
  ['a Service that selects its namesake', [...workloads, service('web')], []],
])('%s', (_, documents, details) => {
  expect(listDetails('misspelt-name', ...documents)).toEqual(details)
})
