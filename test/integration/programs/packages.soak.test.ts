/**
 * Each program in packages/programs/ uses a common server package, and follows the rules of `oracle.test.ts`.
 * `npm run soak -- --only packages` installs a copy of packages/, and names it in `ORRERY_SERVER_PACKAGES`.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { createCluster } from '#runtime/public-api/index'
import { createLauncher } from '#test/support/launcher'
import { expectSameAsNode } from './compare-with-node.ts'

const INSTALLED = process.env['ORRERY_SERVER_PACKAGES'] ?? ''
const PROGRAMS = readdirSync('test/integration/programs/packages/programs').map((file) => `programs/${file}`)
const launch = createLauncher()

test.runIf(INSTALLED).for(PROGRAMS)('%s behaves as under Node', async (name) => {
  const program = await loadProgram(join(INSTALLED, name))
  const cluster = createCluster({ nodes: 1, images: [{ image: name, program }] })
  // A program that fails in the same way in both places has shown nothing.
  expect(await expectSameAsNode(launch, cluster, INSTALLED, name)).toEqual({
    exitCode: 0,
    log: expect.stringMatching(/./),
  })
})
