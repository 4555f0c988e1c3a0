import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { buildClaimSpec, buildObject, buildPod } from '#runtime/testing/graph/manifests'

const HINT = 'The default StorageClass keeps each volume on one node'
const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
const mount = { volumeMounts: [{ name: 'data', mountPath: '/data' }] }

const booted = createCluster({ nodes: 2 })
booted.apply([
  buildObject('v1', 'PersistentVolumeClaim', 'data', { spec: buildClaimSpec('1Gi') }),
  buildPod('first', mount, { volumes }),
])
booted.waitForReady({ stableFor: 0 })
const home = booted.pod('first').nodeName

test.each([
  ['only the volume keeps the pod off a node', home, {}, true],
  ['every node is cordoned', 'node-1 node-2', {}, false],
  ['the pod fits on no node', home, { resources: { requests: { cpu: '999' } } }, false],
])('the hint about local volumes, if %s', (_, cordoned, container, hasHint) => {
  const cluster = booted.fork()
  cluster.kubectl(`cordon ${cordoned}`)
  cluster.apply(buildPod('second', { ...mount, ...container }, { volumes }))
  const hint = hasHint ? expect.stringContaining(HINT) : expect.not.stringContaining(HINT)
  expect(() => cluster.waitForReady({ within: '5s' })).toThrow(expect.objectContaining({ message: hint }))
})
