/** An option has its unit in the value, as in `readyAfter: '45s'`. Only the numbers that we return have it in the name. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

/** The public types that the library only returns, or passes to a function of the user's, and Kubernetes' metadata. */
const RESULT_TYPES = [
  'ClusterTrace',
  'Counterexample',
  'Coverage',
  'Diagnostic',
  'EtcdMemberStatus',
  'EventDeliveryMetadata',
  'FaultCoverage',
  'FaultHandle',
  'Finding',
  'HistoryEntry',
  'ModelFailure',
  'ObjectMeta',
  'RecentTraffic',
  'ReconcileContext',
  'RecordedTrace',
  'RequestResult',
  'SchedulerNodeInfo',
  'Traffic',
  'TrafficOutage',
  'Violation',
  'Warning',
]

const MEMBER_WITH_UNIT = /(?:^ +(?:readonly |get )?|Members: |, )(\w+(?:Ms|Millis|Seconds|Minutes|Bytes|Px))\b/gm

/** Returns the members of each declaration of the API report that end in a unit. Kubernetes' own types are left out. */
function listMembersWithUnits(): Map<string, string[]> {
  const report = readFileSync(new URL('../e2e/package/api-report.md', import.meta.url), 'utf8')
  const members = new Map<string, string[]>()
  for (const declaration of report.split(/^(?=[a-z])/m)) {
    const [, name] = /^(?:interface|class|type) (\w+)/.exec(declaration) ?? []
    // A parameter is not written by its name.
    const found = [...declaration.replaceAll(/\(.*\)/g, '').matchAll(MEMBER_WITH_UNIT)].flatMap(
      ([, member]) => member ?? [],
    )
    if (name !== undefined && found.length > 0) members.set(name, found)
  }
  return members
}

test("no public option's name ends in a unit", () => {
  const members = listMembersWithUnits()
  expect(members.get('ClusterTrace')).toContain('epochMs')
  expect([...members].filter(([name]) => !RESULT_TYPES.includes(name))).toEqual([])
})
