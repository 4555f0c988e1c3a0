import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { rulesCommand } from '#cli/commands/rules'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const file = join(createTempDirectory(), 'orrery.config.yaml')

test('rules uses the config file', async () => {
  writeFileSync(file, '{ nodes: 1, proxyMode: ipvs }')
  const result = await runCliCommand(rulesCommand(), 'node-1', '--config', file)
  expect(result.out).toContain('10.96.0.1:443 rr')
})
