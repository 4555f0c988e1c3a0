/** Runs CLI commands in the test process and captures their output. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CommanderError } from '@commander-js/extra-typings'
import { afterAll, vi } from 'vitest'
import { EXIT_CODES } from '#cli/common/errors'
import { getOutputRedactor, withRedactor } from '#cli/output/filter'
import { reportError } from '#cli/output/report-error'

interface ParsableCommand {
  exitOverride(): unknown
  parseAsync(args: readonly string[], from: { from: 'user' }): Promise<unknown>
}
export interface CliResult {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Like the real CLI, reports a thrown error on stderr and derives the exit code from it. */
export async function runCliCommand(command: ParsableCommand, ...args: readonly string[]): Promise<CliResult> {
  const printed = { out: '', err: '' }
  const capture = (stream: 'out' | 'err') => (text: unknown) => {
    printed[stream] += String(text)
    return true
  }
  const out = vi.spyOn(process.stdout, 'write').mockImplementation(capture('out'))
  const err = vi.spyOn(process.stderr, 'write').mockImplementation(capture('err'))
  const { exitCode } = process
  process.exitCode = 0
  // Worker threads would load the simulator again for each command.
  process.env['ORRERY_WORKERS'] = '0'
  try {
    // Commander would otherwise end the test worker on an invalid flag.
    command.exitOverride()
    await withRedactor(getOutputRedactor(), () => command.parseAsync(args, { from: 'user' }))
  } catch (error) {
    process.exitCode = error instanceof CommanderError ? EXIT_CODES.invalidInput : reportError(error)
  } finally {
    delete process.env['ORRERY_WORKERS']
    out.mockRestore()
    err.mockRestore()
  }
  const code = Number(process.exitCode)
  process.exitCode = exitCode
  return { code, ...printed }
}

/** Creates a directory that also receives result files and is removed after the test file has run. */
export function createTempDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'orrery-'))
  process.env['ORRERY_RESULTS_DIR'] = join(path, 'results')
  afterAll(() => rmSync(path, { recursive: true }))
  return path
}

export const WEB_DEPLOYMENT_YAML = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: nginx
`
