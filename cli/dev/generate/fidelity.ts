/** Writes the tables of feature gates and assumptions into `docs/reference/fidelity.md`. Run by `npm run docs`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { SIMULATION_GAPS } from '#api/assumptions/features'
import { FEATURE_GATES, type FeatureGateSpec, STORED_GATE_EFFECTS } from '#api/versions/gate-table'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import { replaceSection } from './section.ts'

export const FIDELITY_DOC_URL = new URL('../../../docs/reference/fidelity.md', import.meta.url)

/** @throws When the page lacks the comments that delimit a generated section. */
export function updateFidelityDocTable(page: string): string {
  const withGates = replaceSection(page, 'machines/shared/api/versions/gate-table.ts', formatUnmodelledFeatureGates())
  return replaceSection(withGates, 'machines/shared/api/assumptions/features.ts', formatAssumptions())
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

if (process.argv[1] === fileURLToPath(import.meta.url))
  writeFileSync(FIDELITY_DOC_URL, updateFidelityDocTable(readFileSync(FIDELITY_DOC_URL, 'utf8')))
