/** Renders the tables of feature gates and assumptions in their reference pages. */
import { readFileSync } from 'node:fs'
import { SIMULATION_GAPS } from '#api/assumptions/features'
import { FEATURE_GATES, type FeatureGateSpec, STORED_GATE_EFFECTS } from '#api/versions/gate-table'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import { replaceSection } from './section.ts'

export const FIDELITY_PAGE = 'docs/internals/fidelity.md'
export const ASSUMPTIONS_PAGE = 'docs/reference/assumptions.md'

/** Returns the page with a current table of the gates that are only stored. The rest is written by hand. */
export function renderFidelityReference(): string {
  const page = readFileSync(FIDELITY_PAGE, 'utf8')
  return replaceSection(page, 'machines/shared/api/versions/gate-table.ts', formatUnmodelledFeatureGates())
}

/** Returns the page with a current table of assumptions. The text before that table is written by hand. */
export function renderAssumptionsReference(): string {
  const page = readFileSync(ASSUMPTIONS_PAGE, 'utf8')
  return replaceSection(page, 'machines/shared/api/assumptions/features.ts', formatAssumptions())
}

function formatAssumptions(): string {
  const rows = Object.entries(SIMULATION_GAPS).map(
    ([id, { category, assumed, override }]) => `| \`${id}\` | ${category} | ${assumed} | ${override} |\n`,
  )
  return `| Feature | Category | Assumed | Override |\n|---|---|---|---|\n${rows.join('')}`
}

function formatUnmodelledFeatureGates(): string {
  const rows = Object.entries(STORED_GATE_EFFECTS).map(([effect, text]) => {
    const gates = Object.entries<FeatureGateSpec>(FEATURE_GATES)
      .filter(([, { stored }]) => stored === effect)
      .map(([gate, { on }]) => (on === KUBERNETES_VERSIONS[0] ? `\`${gate}\`` : `\`${gate}\` (${on})`))
    return `| ${text} | ${gates.join(', ')} |\n`
  })
  return `| In the simulator | Gates |\n|---|---|\n${rows.join('')}`
}
