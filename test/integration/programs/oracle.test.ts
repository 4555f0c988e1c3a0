/**
 * Real Node is the oracle: each program in oracle/ runs under Node and in a pod, and must give the same standard output
 * and exit code. A program ends by itself, and prints the responses and error codes that it sees. It may listen on
 * `process.env.PORT` of 127.0.0.1, and write to the folder `process.env.DATA`.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { createLauncher } from '#test/support/launcher'
import { takeTurns } from '#test/support/soak'
import { expectSameAsNode } from './compare-with-node.ts'

const FOLDER = 'test/integration/programs/oracle'

const AREAS = readdirSync(FOLDER).filter((name) => name !== 'package.json' && name !== 'public')
/** These mostly run Node's own code, or reach the simulator through the other areas. CI runs a third of them. */
const SAMPLED_AREAS = ['aborts', 'fetch', 'libraries', 'streams']
const PROGRAMS = AREAS.flatMap((area) => {
  const programs = readdirSync(join(FOLDER, area)).map((file) => `${area}/${file}`)
  return SAMPLED_AREAS.includes(area) ? takeTurns(programs, 0, 3) : programs
})

const launch = createLauncher()
let base: Cluster

beforeAll(async () => {
  const images = []
  for (const name of PROGRAMS) images.push({ image: name, program: await loadProgram(join(FOLDER, name)) })
  base = createCluster({ nodes: 1, images })
})

test.for(PROGRAMS)('%s behaves as under Node', async (name) => {
  await expectSameAsNode(launch, base, FOLDER, name)
})
