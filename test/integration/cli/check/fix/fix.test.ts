import { readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML as WEB } from '#test/support/cli'

const directory = createTempDirectory()

test('after --fix, the check passes', async () => {
  const budget =
    '{ apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: web }, spec: { selector: {}, maxUnavailable: 1 } }'
  const file = join(directory, 'recreate.yaml')
  writeFileSync(file, `${WEB}  strategy: { type: Recreate } # why?\n---\n${budget}\n`)
  const check = (...flags: string[]) =>
    runCliCommand(checkCommand(), file, '--nodes=1', '--experiment=rollout', ...flags)
  expect(await check('--fix', '--no-verify')).toMatchObject({ code: 2, err: expect.stringContaining('only verified') })
  expect(await check('--fix')).toMatchObject({ code: 1, out: expect.stringContaining(`FIXED  ${relative('.', file)}`) })
  expect(readFileSync(file, 'utf8')).toContain('maxUnavailable: 0 } } # why?\n')
  expect(await check()).toMatchObject({ code: 0 })
})
