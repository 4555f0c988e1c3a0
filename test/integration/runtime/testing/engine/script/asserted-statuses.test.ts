import { expect, test } from 'vitest'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { runBody, webDeployment } from '../fixtures.ts'

const DELETE = 'delete pods -l app=web'
const assertAvailable: ScenarioBody = (t) => t.assert(t.deployment('web').available)

function listWarnings(controller: string, command: string, check: ScenarioBody): string[] {
  const body: ScenarioBody = (t) => {
    t.faults.stop(controller)
    t.kubectl(command)
    t.run('30s')
    check(t)
  }
  const { status, warnings } = runBody(body, { lookAhead: 0 })
  expect(status).toBe('passed')
  return warnings.map(({ id, message }) => `${id}: ${message}`)
}

test.each<[string, ScenarioBody]>([
  ['available', assertAvailable],
  ['readyReplicas', (t) => void expect(t.deployment('web').readyReplicas).toBe(1)],
])('an assertion about a stale %s gets a warning', (_, check) => {
  expect(listWarnings('replicaset-controller', DELETE, check)).toEqual([
    expect.stringMatching(/^stale-status: .*replicaset-controller is stopped.*0 ready pods, but its status counts 1/),
  ])
})

test.each<[string, string, string, ScenarioBody]>([
  ['another controller is stopped', 'job-controller', DELETE, assertAvailable],
  [
    'the pods agree with the status',
    'deployment-controller',
    'scale deploy/web --replicas=2',
    (t) => t.assert.equal(t.deployment('web').readyReplicas, 1),
  ],
  [
    'the test compares the status with the pods',
    'replicaset-controller',
    DELETE,
    (t) => t.assert(t.deployment('web').available && t.deployment('web').pods.length === 0),
  ],
])('an assertion is quiet if %s', (_, controller, command, check) => {
  expect(listWarnings(controller, command, check)).toEqual([])
})

test.each(['statefulSet', 'daemonSet'] as const)('the stale status of a %s gets the warning too', (view) => {
  const kind = view === 'statefulSet' ? 'StatefulSet' : 'DaemonSet'
  const body: ScenarioBody = (t) => {
    t.apply(webDeployment().replace('Deployment', kind).replace('replicas: 1,', '').replaceAll('web', 'db'))
    t.run('30s')
    t.faults.stop(`${kind.toLowerCase()}-controller`)
    t.kubectl('delete pods -l app=db')
    t.run('30s')
    t.assert.equal(t[view]('db').readyReplicas, 1)
  }
  expect(runBody(body, { lookAhead: 0 }).warnings.map(({ id }) => id)).toEqual(['stale-status'])
})
