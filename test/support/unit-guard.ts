/** Keeps the unit tests quick: `createCluster` throws while one of them runs. */
import { normalize } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { simulationStarts } from '#runtime/cluster/real-connection/redirect'

const UNIT_FOLDER = fileURLToPath(new URL('../unit/', import.meta.url))

simulationStarts.subscribe(() => {
  const { testPath = '' } = expect.getState()
  if (normalize(testPath).startsWith(UNIT_FOLDER))
    throw new Error('A unit test boots no cluster. Move this test to the same path in test/integration.')
})
