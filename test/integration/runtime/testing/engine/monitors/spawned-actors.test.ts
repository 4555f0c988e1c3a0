import { expect, test } from 'vitest'
import { type AnyActorLogic, createMachine, setup } from 'xstate'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import type { ControllerClient } from '#runtime/cluster/controller-runtime/types'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { runTest } from '#runtime/testing/engine/run'
import { formatDiagnostics, judge } from '#runtime/testing/engine/verdict'

const configMap = (name: string, resourceVersion?: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', ...(resourceVersion && { resourceVersion }) },
})
const homeless = { ...configMap('log'), metadata: { name: 'log', namespace: 'absent' } }
const base = createCluster({ nodes: 0 })
base.apply(configMap('present'))

/** Makes a call each second, beside another call that succeeds. */
const createSweeper = (sweep: AnyActorLogic, input?: string) =>
  setup({ actors: { sweep, look: fromClient((client) => client.list('nodes')) } }).createMachine({
    id: 'sweeper',
    initial: 'looking',
    states: {
      looking: { invoke: { src: 'look', onDone: 'sweeping', onError: 'sweeping' } },
      sweeping: { invoke: { src: 'sweep', input, onDone: 'pausing', onError: 'pausing' } },
      pausing: { after: { 1_000: 'looking' } },
    },
  })

function runActor(machine: AnyActorLogic, fault?: Fault) {
  return runTest(base.fork(), ({ cluster }) => {
    if (fault !== undefined) cluster.faults.inject(fault)
    cluster.spawn(machine)
    cluster.run('3s')
    cluster.runUntil((c) => c.exists('configmap', 'present'))
  }).result
}
const runCall = (call: (client: ControllerClient) => unknown, fault?: Fault) =>
  runActor(createSweeper(fromClient(call)), fault)

function throwOwnError(): never {
  throw new Error('no token')
}

test.each<[string, (client: ControllerClient) => unknown, string]>([
  ['an invalid object', (client) => client.apply(configMap('Not_Valid')), 'is invalid'],
  ['a resource that is not served', (client) => client.list('databsaes.example.com'), 'could not find'],
  ['a missing namespace to create in', (client) => client.create(homeless), '"absent" not found'],
  ['a missing namespace to apply in', (client) => client.apply(homeless), '"absent" not found'],
  ['an error of its own', throwOwnError, 'no token'],
  ['an error after a response', (client) => [client.list('nodes'), throwOwnError()], 'no token'],
  [
    'an error that later gives way to AlreadyExists',
    (client) => [client.create(configMap('log')), client.apply(configMap('Not_Valid'))],
    'is invalid',
  ],
])('a fromClient function that always fails with %s is inconclusive', (_, call, error) => {
  const verdict = judge([runCall(call)])
  expect(verdict).toMatchObject({ status: 'inconclusive', inconclusive: [{ id: 'failing-code' }] })
  expect(verdict.inconclusive[0]?.message).toMatch(
    new RegExp(`^Every call of "sweep" by the actor sweeper failed.*${error}`),
  )
})

function wrapError(client: ControllerClient): void {
  try {
    client.list('secrets')
  } catch {
    throwOwnError()
  }
}

const failSecrets = (status: number): Fault => ({ kind: 'fail-request', resource: 'secrets', status })

test.each<[string, (client: ControllerClient) => unknown, Fault?]>([
  ['NotFound', (client) => client.patch(configMap('absent'), {})],
  [
    'NotFound for the namespace that it asks for',
    (client) => client.patch({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'absent' } }, {}),
  ],
  ['NotFound for an object in a missing namespace', (client) => client.patch(homeless, {})],
  ['AlreadyExists', (client) => client.create(configMap('present'))],
  ['a conflict', (client) => client.update(configMap('present', '1'))],
  ['an injected 500', (client) => client.list('secrets'), failSecrets(500)],
  ['an injected 403', (client) => client.list('secrets'), failSecrets(403)],
  ['its own error for an injected one', wrapError, failSecrets(500)],
  ['a lost connection', (client) => client.list('secrets'), { kind: 'lose-response', resource: 'secrets' }],
])('a fromClient function that always fails with %s gets no warning', (_, call, fault) => {
  expect(formatDiagnostics(judge([runCall(call, fault)]))).toBe('')
})

test('one success is enough, even in another run', () => {
  const createCall = (validFromMs: number) => (client: ControllerClient) =>
    client.apply(configMap(performance.now() >= validFromMs ? 'valid' : 'Not_Valid'))
  expect(judge([runCall(createCall(base.now + 1_500))]).warnings).toEqual([])
  expect(judge([runCall(createCall(Infinity)), runCall(createCall(0))]).warnings).toEqual([])
})

test('a function without a name is named after its state', () => {
  const invoke = { src: fromClient(throwOwnError), onError: 'idle' }
  const machine = createMachine({ id: 'once', initial: 'calling', states: { calling: { invoke }, idle: {} } })
  expect(judge([runActor(machine)]).inconclusive[0]?.message).toContain('once.calling')
})

test.each([
  ['create configmap Not_Valid', ['failing-code']],
  ['create configmap present', []],
  ['create configmap log -n absent', ['failing-code']],
  ['run web --image=nginx -n absent', ['failing-code']],
  ['get configmap absent', []],
  ['get namespace absent', []],
  ['create token absent', []],
  ['wait configmap/present --for=delete --timeout=0', []],
])('runKubectl that always fails to %s gets the warnings %j', (line, ids) => {
  const { inconclusive, warnings } = judge([runActor(createSweeper(runKubectl, line))])
  expect([...inconclusive, ...warnings].map(({ id }) => id)).toEqual(ids)
})
