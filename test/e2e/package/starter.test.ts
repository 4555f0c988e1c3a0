/** Runs the project that `orrery init` creates in the ways in which users run Vitest. */
import { cpSync, realpathSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createVitest } from 'vitest/node'
import { TOOL_MODULES } from '#cli/dev/optional-tools'
import { installPackage, runCommand } from '#test/support/installed-package'
import { skipWithoutTools } from '#test/support/prerequisites'

const { project } = await installPackage()

test('a change to a manifest or a program selects the tests, and their own output does not', async () => {
  // A hidden folder and parentheses both have a meaning in globs.
  const root = join(realpathSync(project), '.checkouts/shop (1)')
  cpSync(join(project, 'vitest.config.mts'), join(root, 'vitest.config.mts'))
  writeFileSync(join(root, 'empty.test.ts'), '')
  const vitest = await createVitest('test', { root, watch: false })
  onTestFinished(() => vitest.close())
  const inputs = ['k8s/web.yaml', '.helm/templates/_helpers.tpl', 'src/server.ts', 'main.cjs', 'package.json']
  const others = ['orrery-results/failure.json', 'coverage/.tmp/1.json', 'other.test.ts', 'README.md']
  for (const file of [...inputs, ...others]) {
    // `--changed` fills this list from Git.
    vitest.config.related = [`${vitest.config.root}/${file}`]
    expect(await vitest.getRelevantTestSpecifications(), file).toHaveLength(inputs.includes(file) ? 1 : 0)
  }
})

test('the example passes under jsdom', (context) => {
  skipWithoutTools(context)
  // Vitest imports jsdom from its own real folder, so it is copied next to it.
  const vitest = join(project, 'node_modules/vitest')
  const original = realpathSync(vitest)
  unlinkSync(vitest)
  cpSync(original, vitest, { recursive: true })
  symlinkSync(dirname(original), join(vitest, 'dist/node_modules'), 'junction')
  symlinkSync(join(TOOL_MODULES, 'jsdom'), join(project, 'node_modules/jsdom'), 'junction')
  const args = [join(vitest, 'vitest.mjs'), 'run', 'web.test.ts', '--environment=jsdom', '--reporter=tap-flat']
  expect(runCommand(process.execPath, args, project)).toMatch(/^ok .*the application starts/m)
})
