/** Renders the table of feature gates in the fidelity page. */
import { readFileSync } from 'node:fs'
import { FEATURE_GATES, type FeatureGateSpec, STORED_GATE_EFFECTS } from '#api/versions/gate-table'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import { replaceSection } from './section.ts'

export const FIDELITY_PAGE = 'docs/internals/fidelity.md'

/** Returns the page with a current table of the gates that are only stored. The rest is written by hand. */
export function renderFidelityReference(): string {
  const page = readFileSync(FIDELITY_PAGE, 'utf8')
  return replaceSection(page, 'machines/shared/api/versions/gate-table.ts', formatUnmodelledFeatureGates())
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
