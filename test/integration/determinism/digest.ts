/** Hashes the complete log of a run. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { createCluster } from '#runtime/public-api/index'
import { runShopScenario, type ShopScenarioOptions } from './shop-scenario.ts'

const SHOP = fileURLToPath(new URL('../../../docs/examples/shop', import.meta.url))

export const SHOP_MANIFESTS: readonly string[] = readdirSync(SHOP)
  .sort()
  .map((name) => readFileSync(join(SHOP, name), 'utf8'))

export const simulatorLibrary = { createCluster, formatTraceRecord }

/** Returns an incremental SHA-256 hasher for newline-terminated log lines. */
export function createLogHasher(): { readonly line: (line: string) => void; readonly hex: () => string } {
  const hash = createHash('sha256')
  return { line: (line) => hash.update(`${line}\n`), hex: () => hash.digest('hex') }
}

/** Runs the shop scenario and returns the hash of its log. */
export function hashShopScenarioLog(options: Omit<ShopScenarioOptions, 'line'> = {}): string {
  const { line, hex } = createLogHasher()
  runShopScenario(simulatorLibrary, SHOP_MANIFESTS, { ...options, line })
  return hex()
}
