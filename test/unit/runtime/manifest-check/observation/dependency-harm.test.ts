import { expect, test } from 'vitest'
import { listHarm } from '#runtime/manifest-check/observation/harm'
import type { Observation } from '#runtime/manifest-check/observation/observation'

const metadata = { name: 'db', namespace: 'default', labels: { app: 'db' } }
const service = { kind: 'Service', metadata, spec: { selector: metadata.labels } }
const object = { kind: 'Deployment', metadata, spec: { template: { metadata, spec: { containers: [] } } } }
const workload = { id: 'Deployment/default/db', object, pods: [] }
const OUTAGE = { startMs: 60_000, endMs: 61_000, failed: 1 }
const FAILED_CALL = { ...OUTAGE, dependency: { calls: [{ workload: 'Deployment/default/api', destination: 'db:80' }] } }

function summarize(name: string, outages: readonly object[]) {
  const request = { service: `Service/default/${name}`, options: { timeout: 1_000 }, backendsWithoutPort: [] }
  return { request, outages, sent: 10, failed: outages.length }
}

test.each([
  ['no failure', true, [], []],
  ['an outage', false, [OUTAGE], []],
  ['an earlier outage', true, [{ ...OUTAGE, startMs: 0, endMs: 1_000 }], []],
  ['an equally long chain of failed calls', true, [FAILED_CALL], []],
  ['downtime', false, [], [[59_000, 0]]],
  ['later downtime', true, [], [[80_000, 0]]],
])('if the dependency has %s, a failed call is harm: %s', (_, isHarm, outages, changes) => {
  const observation = {
    facts: [],
    tolerated: [],
    stopped: new Set(),
    before: { settings: {} },
    after: { now: 90_000, get: () => [service] },
    histories: [{ workload, ready: [[0, 1], ...changes], disturbances: [], log: [] }],
    requests: [summarize('api', [FAILED_CALL]), summarize('db', outages)],
  } as unknown as Observation
  expect(listHarm(observation).some((harm) => harm.object === 'Service/default/api')).toBe(isHarm)
})
