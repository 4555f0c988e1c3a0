/** Checks the required peer dependencies before Node.js loads them. This module must not import one. */
import { createRequire } from 'node:module'
import satisfies from 'semver/functions/satisfies.js'
import { findNodeProblem } from '../node-version.js'

interface PeerManifest {
  readonly peerDependencies: Record<string, string>
  readonly peerDependenciesMeta: Record<string, unknown>
}

const require = createRequire(import.meta.url)

/** Returns what is wrong with the installed peers and how to correct it, or undefined if all are in range. */
export function findPeerProblem(): string | undefined {
  const { peerDependencies, peerDependenciesMeta }: PeerManifest = require('kube-orrery/package.json')
  const unmet = Object.entries(peerDependencies)
    .filter(([name]) => !(name in peerDependenciesMeta))
    .map(([name, range]) => ({ name, range, found: findVersion(name) }))
    .filter(({ range, found }) => found === undefined || !satisfies(found, range, { includePrerelease: true }))
  if (unmet.length === 0) return undefined
  const problems = unmet.map(
    ({ name, range, found }) => `kube-orrery needs ${name} ${range}, but ${found ?? 'none'} is installed.`,
  )
  const specifiers = unmet.map(({ name, range }) => `"${name}@${range}"`)
  return [...problems, `Run: npm install --save-dev ${specifiers.join(' ')}`].join('\n')
}

function findVersion(name: string): string | undefined {
  try {
    return require(`${name}/package.json`).version
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND') return undefined
    throw error
  }
}

/**
 * Loads a peer dependency after checking the versions. A static `import` would fail before the check could run.
 *
 * @throws {Error} When Node.js is too old, or a required peer is missing or outside its range.
 */
export function requirePeer(specifier: string): unknown {
  const problem = findNodeProblem() ?? findPeerProblem()
  if (problem !== undefined) throw new Error(problem)
  return require(specifier)
}
