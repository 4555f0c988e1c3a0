import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

test('quotas are resynced every five minutes from the start of the controller, whatever their age', () => {
  const cluster = createCluster({ nodes: 0 })
  const expectUsed = (secrets: string) =>
    expect(cluster.get('resourcequotas', { namespace: 'default' })).toMatchObject([{ status: { used: { secrets } } }])
  cluster.run('3m')
  cluster.kubectl('create quota q --hard=secrets=5')
  cluster.run('2s')
  cluster.kubectl('create secret generic a')
  cluster.run('2s')
  // Admission charges the quota before storage refuses the duplicate.
  expect(() => cluster.kubectl('create secret generic a')).toThrow('already exists')
  cluster.run('1m')
  expectUsed('2')
  cluster.run('90s')
  expectUsed('1')
})
