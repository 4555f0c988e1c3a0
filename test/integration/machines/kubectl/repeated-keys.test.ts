import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { applyRepeatedKeys, RECORDING } from '#test/reference/api/repeated-keys'

test('lists in which a merge key repeats are applied as by the real kubectl', () => {
  const { kubectl, reader } = createCluster({ apiOnly: true, kubernetesVersion: '1.34' })
  const results = applyRepeatedKeys((manifest) => {
    const { exitCode } = kubectl.runner.attempt({ command: 'apply', objects: [manifest] })
    return exitCode === 0 ? reader.find(manifest.resource, manifest.object.metadata.name, 'default') : undefined
  })
  expect(results).toEqual(JSON.parse(readFileSync(RECORDING, 'utf8')))
})
