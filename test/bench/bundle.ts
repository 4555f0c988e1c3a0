/** The parts of the benchmarks compiled as the package ships, each to be run in a process of its own. */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build } from 'vite'
import { packaged } from '../../cli/bundle.js'

/** Runs a part, or names them all when asked for none. @returns what it prints @throws when it does not end as it should */
export type Bundle = (...part: readonly string[]) => string

/** @param root of the checkout that is measured @param out a folder for what is compiled @param node the binary that runs it */
export async function bundled(root: string, out: string, node: string): Promise<Bundle> {
  rmSync(out, { recursive: true, force: true })
  await build(packaged(root, resolve(out), { parts: 'test/bench/parts.ts' }))
  return (...part) => ran(node, [join(out, 'parts.js'), ...part])
}

function ran(node: string, args: readonly string[]): string {
  const { stdout, status } = spawnSync(node, args, { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' })
  if (status !== 0) throw new Error(`${args.slice(1).join(' ') || 'the parts'} ended with ${status}: ${stdout}`)
  return stdout
}
