import { describe, expect, test } from 'vitest'
import { UsageError } from '#actor-model/options/usage-error'
import { buildPatchRequest } from '#client/requests'
import { correctController, makeConvergenceTest } from '#test/support/convergence/sample-controllers'
import { ConvergenceScript, TEST_ADMIN_USER } from '#test/support/convergence/script'
import { CONTROLLER_MANAGER_ADDRESS, listReflectorAddresses } from '#test/support/convergence/test-cluster'
import { createObjectAction, makeObject, makePodWithIp } from '#test/support/object-builders'

const convergenceTest = makeConvergenceTest(correctController)
const names = (script: ConvergenceScript): string =>
  script.cluster
    .get('configmaps', { namespace: 'shop' })
    .map(({ metadata }) => metadata.name)
    .join()

describe('the script of a convergence test', () => {
  test('starts only the controller under test and converges', () => {
    const script = ConvergenceScript.create(convergenceTest).startController()
    script.cluster.run(30_000)
    expect(script.cluster.actor(CONTROLLER_MANAGER_ADDRESS).getSnapshot().value).toBe('leading')
    const controllers = script.cluster.system.addresses.filter((address) => address.endsWith('-controller/manager'))
    expect(controllers).toEqual(['good-controller/manager'])
    expect([script.isConverged, names(script)]).toEqual([true, 'kept'])
  })

  test('can be forked mid-run with identical results', () => {
    const script = ConvergenceScript.create(convergenceTest).startController()
    script.cluster.run(1_234)
    const other = script.fork()
    for (const run of [script, other]) run.cluster.run(60_000)
    expect(other.normalizedState).toEqual(script.normalizedState)
    expect(other.cluster.system.counts).toEqual(script.cluster.system.counts)
  })

  test('points reflectors at the chosen API servers', () => {
    const getApiServers = (reads: 'primary' | 'secondary' | 'both'): readonly unknown[] => {
      const script = ConvergenceScript.create(convergenceTest).startController(reads)
      script.cluster.run(30_000)
      return listReflectorAddresses(convergenceTest).map(
        (address) => (script.cluster.system.snapshot(address)?.context as { apiserver: string }).apiserver,
      )
    }
    expect(getApiServers('primary')).toEqual(['kube-apiserver/cp-1', 'kube-apiserver/cp-1'])
    expect(getApiServers('secondary')).toEqual(['kube-apiserver/cp-2', 'kube-apiserver/cp-2'])
    expect(getApiServers('both')).toEqual(['kube-apiserver/cp-1', 'kube-apiserver/cp-2'])
  })

  test('creates initial objects with status and owners, and runs reactors', () => {
    const owned = makePodWithIp('a', '10.0.0.1', {
      metadata: {
        ownerReferences: [{ apiVersion: 'v1', kind: 'Namespace', name: 'default', uid: 'uid of Namespace default' }],
      },
    })
    const location = { resource: 'pods', namespace: 'default', name: 'a' }
    const reactor = () => [
      buildPatchRequest(TEST_ADMIN_USER, location, 'merge', { metadata: { labels: { lastRevision: 'yes' } } }),
    ]
    const script = ConvergenceScript.create({ ...convergenceTest, initialObjects: [owned], reactors: [reactor] })
    expect(script.cluster.pod('a').ready).toBe(true)
    const [owner] = script.cluster.get('pods', 'a')?.metadata.ownerReferences ?? []
    expect(owner?.uid).toBe(script.cluster.get('namespaces', 'default')?.metadata.uid)
    script.startController().cluster.run(2_000)
    expect(script.cluster.get('pods', 'a')?.metadata.labels).toEqual({ lastRevision: 'yes' })
  })

  test('rejects an invalid test', () => {
    expect(() =>
      ConvergenceScript.create({ ...convergenceTest, initialObjects: [makeObject('v9', 'Nothing', 'a')] }),
    ).toThrow(UsageError)
    const owned = makeObject('v1', 'Namespace', 'a', { metadata: { labels: { of: 'uid of Pod missing' } } })
    expect(() => ConvergenceScript.create({ ...convergenceTest, initialObjects: [owned] })).toThrow(
      'Pod missing must be listed in initialObjects before the objects that reference it',
    )
    expect(() =>
      ConvergenceScript.create({ ...convergenceTest, initialObjects: [makeObject('v1', 'Namespace', 'A_B')] }),
    ).toThrow(/create namespaces A_B was rejected/)
    const rejected = ConvergenceScript.create({
      ...convergenceTest,
      userActions: [createObjectAction('namespaces', makeObject('v1', 'Namespace', 'A_B'))],
    }).startController()
    expect(() => rejected.cluster.run(30_000)).toThrow(/"create namespaces A_B" was rejected/)
  })
})
