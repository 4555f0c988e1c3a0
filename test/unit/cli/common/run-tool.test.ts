import { mkdirSync } from 'node:fs'
import { join, normalize, resolve } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { runTool } from '#cli/common/run-tool'
import { createTempDirectory } from '#test/support/cli'

const directory = createTempDirectory()

test.each(['shop', "Kim's files (old)/my shop"])(
  'in %s, the error of a tool has relative paths, and keeps JSON pointers',
  (folder) => {
    const original = process.cwd()
    onTestFinished(() => process.chdir(original))
    mkdirSync(join(directory, folder), { recursive: true })
    process.chdir(join(directory, folder))
    const describe = (locate: (path: string) => string) =>
      `cannot read '${locate('docs/missing.yaml')}' from ${locate('../base')}: no field /spec/replicas`
    const script = `console.error(${JSON.stringify(describe(resolve))}); process.exit(1)`
    expect(() => runTool('app', process.execPath, ['-e', script], {})).toThrow(`| ${describe(normalize)}`)
  },
)
