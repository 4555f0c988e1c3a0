import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { getStableName } from '#runtime/manifest-check/picture/names'

const HOOK = { annotations: { 'helm.sh/hook': 'pre-upgrade' } }

test.for([
  ['the version of its image', 'migrate-1-4-0', {}, '1.4.0', 'migrate-*'],
  ['a version with dots', 'migrate-v1.4.0-db', {}, 'v1.4.0', 'migrate-*-db'],
  ['a prerelease', 'migrate-1-4-0-beta', {}, '1.4.0-beta', 'migrate-*'],
  ['the revision of a release', 'shop-migrate-17', {}, '1.4.0', 'shop-migrate-*'],
  ['a commit without digits', 'migrate-deadbee', {}, 'latest', 'migrate-*'],
  ['a random suffix', 'migrate-x7kq2', {}, '1.4.0', 'migrate-*'],
  ["Helm's random letters", 'migrate-xkqzp', HOOK, '1.4.0', 'migrate-*'],
  ['a generated name', 'migrate-abcde', { generateName: 'migrate-', ...HOOK }, '1.4.0', 'migrate-*'],
  ['the name of its container', 'shop-schema', HOOK, '1.4.0', 'shop-schema'],
  ['short words with digits', 'k8s-create-s3-bucket', {}, '1.4.0', 'k8s-create-s3-bucket'],
] as const)('a Job with %s', ([, name, metadata, tag, expected]) => {
  const spec = { template: { spec: { containers: [{ name: 'schema', image: `example.com:5000/shop:${tag}` }] } } }
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name, ...metadata }, spec }
  expect(getStableName(job as ApiObject)).toBe(expected)
})

test('another workload keeps its whole name', () => {
  expect(getStableName({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web-v2' } })).toBe('web-v2')
})
