import type { CheckSettings } from './check-settings.ts'
import type { ClusterOptions } from './options.ts'

/** The contents of `orrery.config.ts` or `orrery.config.yaml`. A scenario's options and CLI flags take precedence. */
export type OrreryConfig = Partial<ClusterOptions> & {
  /** Thresholds and suppressions for `orrery check` on manifests. */
  readonly check?: CheckSettings
}

/**
 * Types the default export of `orrery.config.ts`.
 *
 * @example
 * export default defineConfig({ nodes: 5, capacity: { cpu: '8', memory: '32Gi', pods: '110' } })
 */
export const defineConfig = (config: OrreryConfig): OrreryConfig => config
