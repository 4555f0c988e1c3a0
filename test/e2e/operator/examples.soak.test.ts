/**
 * Searches the example operators with the installed executable, and with no hint about their bugs. It looks for every
 * bug of both, and searches each fixed version `ORRERY_OPERATOR_SEARCHES` times. In CI, search.test.ts and the
 * integration tests of external clients cover the kinds of fault.
 */

import { execFile } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { buildSync } from 'esbuild'
import { beforeAll, beforeEach, describe, test } from 'vitest'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { SearchVerdict } from '#runtime/testing/search/search'
import type { FaultCoverage } from '#runtime/testing/search/systematic/coverage'
import { findOnPath } from '#test/support/find-on-path'
import { buildGoOperator, GO_OPERATOR_SOURCE } from '#test/support/go-operator'
import { type InstalledPackage, installPackage } from '#test/support/installed-package'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const SEARCHES = Array.from({ length: Number(process.env['ORRERY_OPERATOR_SEARCHES'] ?? 1) }, (_, i) => i + 1)
/** Vitest runs five searches at once, so the longest comes first. */
const BUGS = ['stale-restart', 'crash', 'lose-response', 'conflict', 'stale-cache', 'missed-event']
const NODE_OPERATOR_SOURCE = 'docs/examples/backup-operator'
/** The limits only end a search that hangs, and leave room for a busy machine. */
const TIMEOUT_MS = 3_600_000
const LIMITS = ['--operator-timeout=5m', '--job-timeout=30m']

/** A bundle starts several times faster than the source. */
function buildNodeOperator(folder: string): string {
  const outfile = join(folder, 'backup-operator.mjs')
  const js = "import { createRequire as forUrl } from 'node:module'; const require = forUrl(import.meta.url)"
  // esbuild keeps the working directory of its first import, which an earlier test file may have changed.
  const entryPoints = [resolve(NODE_OPERATOR_SOURCE, 'operator.ts')]
  buildSync({ entryPoints, outfile, bundle: true, minify: true, platform: 'node', format: 'esm', banner: { js } })
  return `'${process.execPath}' '${outfile}'`
}

let installed: InstalledPackage
beforeAll(async () => {
  installed = await installPackage()
}, TIMEOUT_MS)

const OPERATORS = [
  {
    tool: 'node',
    isInstalled: true,
    build: buildNodeOperator,
    source: NODE_OPERATOR_SOURCE,
    files: ['repeated-backup.ts'],
    bugs: BUGS,
    fixedFlag: '--fixed',
  },
  {
    tool: 'go',
    isInstalled: findOnPath('go') !== undefined,
    build: buildGoOperator,
    source: GO_OPERATOR_SOURCE,
    files: ['scenario.ts', 'crd.yaml'],
    bugs: [...BUGS, 'concurrent-write'],
    fixedFlag: '',
  },
]

// A search mostly waits for its operator, so several run at once.
describe.concurrent.each(OPERATORS)(
  'the $tool operator',
  { timeout: TIMEOUT_MS },
  ({ tool, isInstalled, build, source, files, bugs, fixedFlag }) => {
    let command = ''
    beforeAll(() => {
      for (const file of files) cpSync(join(source, file), join(installed.project, file))
      if (isInstalled) command = build(installed.project)
    }, TIMEOUT_MS)
    beforeEach((context) => skipUnlessInstalled(context, tool, isInstalled))

    async function search(flag: string, signal: AbortSignal): Promise<SearchVerdict<FaultCoverage>> {
      const args = ['test', ...files, `--operator=${command} ${flag}`, '--workers=1', '--json', ...LIMITS]
      // Each run starts the operator again, and Node.js would compile its bundle each time.
      const env = { ...process.env, NODE_COMPILE_CACHE: join(installed.project, 'node_modules/.cache') }
      const output = await new Promise<string>((resolve, reject) => {
        execFile(
          installed.executable,
          args,
          { cwd: installed.project, env, signal, maxBuffer: 2 ** 28 },
          (error, stdout) => {
            if (stdout === '') reject(error)
            else resolve(stdout)
          },
        )
      })
      return JSON.parse(output)[0]
    }

    test.for(bugs)('has a bug that %s exposes', async (bug, { annotate, expect, signal }) => {
      const verdict = await search(`--bug ${bug}`, signal)
      const kinds = verdict.failures.flatMap(({ exposedBy = [] }) => exposedBy)
      expect(kinds, formatDiagnostics(verdict)).toContain(bug)
      const { failures, coverage } = verdict
      const positions = failures.flatMap(({ exposedBy, firstRun = 0 }) => (exposedBy?.includes(bug) ? firstRun : []))
      const summary = `${tool} ${bug}: found by run ${Math.min(...positions)} of ${coverage.singles.total}; findings: ${failures.length}`
      await annotate(summary)
      console.info(summary)
    })

    test.for(SEARCHES)('passes search %i when it is fixed', async (_, { expect, signal }) => {
      const verdict = await search(fixedFlag, signal)
      expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    })
  },
)
