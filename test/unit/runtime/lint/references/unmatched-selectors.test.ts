import { expect, test } from 'vitest'
import { deployment, listDetails } from '../lint.ts'

const policy = (app: string) => `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec: { podSelector: { matchLabels: { app: ${app} } } }`

const pod = (app: string) =>
  `{ apiVersion: v1, kind: Pod, metadata: { name: a, labels: { app: ${app} } }, spec: { containers: [] } }`

test.each<[string, string[], string[]]>([
  ['a policy that selects no pod', [deployment('web'), policy('site')], ['podSelector app=site']],
  ['a policy that selects a template', [deployment('web'), policy('web')], []],
  ['a policy whose pod has been relabelled', [pod('site'), pod('web'), policy('site')], []],
  ['a policy in a namespace without pods', [policy('site')], []],
])('%s', (_, documents, details) => {
  expect(listDetails('unmatched-selector', ...documents)).toEqual(details)
})
