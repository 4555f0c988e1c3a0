/** Builds the example operator and other Go programs for tests and benchmarks. Paths are relative to the repository. */
import { execFileSync } from 'node:child_process'
import { basename, join } from 'node:path'

export const GO_OPERATOR_SOURCE = 'docs/examples/database-operator'

/** Returns the shell command that starts the operator. */
export const buildGoOperator = (folder: string): string => `'${buildGoProgram(GO_OPERATOR_SOURCE, folder)}'`

/** Returns the path of the binary. */
export function buildGoProgram(source: string, folder: string): string {
  const binary = join(folder, basename(source))
  // Without optimizations, the dependencies compile much faster.
  const flags = ['-gcflags=all=-N -l', '-ldflags=-s -w', '-o', binary]
  const env = { ...process.env, CGO_ENABLED: '0' }
  execFileSync('go', ['build', ...flags, '.'], { cwd: source, env, stdio: 'pipe' })
  return binary
}
