import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { runModel } from '#runtime/public-api/testing'
import type { Verdict } from '#runtime/testing/engine/verdict'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { deployed, runBody } from '../fixtures.ts'

const DECLARED = 'ports: [{containerPort: 3000}]'
const PROBE = 'readinessProbe: {httpGet: {port: 8000}}'
const SERVICE_WARNING = 'undeclared-port:Service/default/app'

const createApp = (container: string, targetPort: number) => `
{apiVersion: apps/v1, kind: Deployment, metadata: {name: app}, spec: {selector: {matchLabels: {app: app}},
  template: {metadata: {labels: {app: app}}, spec: {containers: [{name: main, image: example/app, ${container}}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: app}, spec: {selector: {app: app}, ports: [{port: 80, targetPort: ${targetPort}}]}}`

const listIds = ({ warnings }: Verdict) => warnings.map(({ id }) => id)
const sendRequest: ScenarioBody = (s) => s.assert.equal(s.request('http://app').status, 200)
const play = (manifests: string, use: ScenarioBody) =>
  runBody(
    (s) => {
      s.apply(manifests)
      s.waitForReady()
      use(s)
    },
    { stableFor: '2s' },
  )

test('the warning names the port, the declared ones and the cure', () => {
  const { status, warnings } = play(createApp(DECLARED, 8000), sendRequest)
  const message =
    'Service/default/app: targetPort names port 8000, which no container of Deployment/default/app declares.'
  const details = [
    'Deployment/default/app declares these ports: 3000.',
    expect.stringContaining('only because the simulator assumed that it is open'),
    'Fix: correct the port, or declare it as a containerPort.',
  ]
  expect(status).toBe('passed')
  expect(warnings).toMatchObject([{ id: SERVICE_WARNING, object: 'Service/default/app', message, details }])
})

test.each<[string, string, number, readonly string[]]>([
  ['a probe', `${DECLARED}, ${PROBE}`, 3000, ['undeclared-port:Deployment/default/app']],
  ['a declared port', DECLARED, 3000, []],
  ['a container that declares no port', '', 8000, []],
  ['a port that a probe and the Service name', `${DECLARED}, ${PROBE}`, 8000, []],
  ['a port that a variable names', `${DECLARED}, env: [{name: PORT, value: '8000'}]`, 8000, []],
])('the warnings for %s', (_, container, targetPort, expected) => {
  expect(listIds(play(createApp(container, targetPort), sendRequest))).toEqual(expected)
})

test('a port to which nothing connects gets no warning', () => {
  expect(listIds(play(createApp(DECLARED, 8000), () => undefined))).toEqual([])
})

test('traffic gets the warning, although its objects are gone at the end', () => {
  const verdict = play(createApp(DECLARED, 8000), (s) => {
    const requests = s.traffic('http://app', { requests: 3 })
    s.run('1s')
    s.assert.equal(requests.succeeded, 3)
    s.kubectl('delete service/app deployment/app')
    s.eventually('it is gone', (c) => !c.exists('service', 'app'))
  })
  expect(listIds(verdict)).toEqual([SERVICE_WARNING])
})

test('a model gets the warning once for all of its paths', async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'absent', states: { absent: { on: { a: 'up', b: 'up' } }, up: {} } }),
    setup: () => deployed.fork(),
    events: { a: (c) => c.apply(createApp(DECLARED, 8000)), b: (c) => c.apply(createApp(DECLARED, 8000)) },
    states: { absent: (c) => !c.exists('service', 'app'), up: (c) => c.request('http://app').status === 200 },
    stableFor: '1s',
    lookAhead: 0,
  })
  expect(listIds(verdict)).toEqual([SERVICE_WARNING])
})
