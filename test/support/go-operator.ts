/** Builds the example operator in Go, for its test and its benchmark. Paths are relative to the repository. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

export const GO_OPERATOR_SOURCE = 'docs/examples/database-operator'

/** Returns the shell command that starts the operator. */
export function buildGoOperator(folder: string): string {
  const binary = join(folder, 'database-operator')
  // Without optimizations, the dependencies compile much faster.
  const flags = ['-gcflags=all=-N -l', '-ldflags=-s -w', '-o', binary]
  const env = { ...process.env, CGO_ENABLED: '0' }
  execFileSync('go', ['build', ...flags, '.'], { cwd: GO_OPERATOR_SOURCE, env, stdio: 'pipe' })
  return `'${binary}'`
}
