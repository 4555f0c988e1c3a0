/** The table of rules. Their order has no effect. */

import { apiWarning } from './api-warning.ts'
import { AVAILABILITY_RULES } from './availability.ts'
import { CHANGE_RULES } from './changes.ts'
import { CONFIGURATION_RULES } from './configuration.ts'
import { NETWORK_RULES } from './network.ts'
import { nodePortRange } from './node-port-range.ts'
import { OPERATION_RULES } from './operations.ts'
import { OUTAGE_RULES } from './outages.ts'
import { PERMISSION_RULES } from './permissions.ts'
import { REPLICA_POLICY_RULES } from './replica-policies.ts'
import { ROUTE_RULES } from './routes.ts'
import { SHUTDOWN_RULES } from './shutdown.ts'
import { STARTUP_RULES } from './startup.ts'
import { brokenTemplateOutput } from './template-debris.ts'
import { unexplained } from './unexplained.ts'
import { UPGRADE_RULES } from './upgrade.ts'

/** The rules by the title of their section in the reference. */
export const RULE_GROUPS = {
  'Pods that do not start or stay up': STARTUP_RULES,
  'Requests at rest': [...NETWORK_RULES, ...ROUTE_RULES],
  Permissions: PERMISSION_RULES,
  'Budgets, autoscalers and spread constraints': REPLICA_POLICY_RULES,
  'Downtime and failed requests': [...AVAILABILITY_RULES, ...SHUTDOWN_RULES],
  'Lost nodes and long outages': OUTAGE_RULES,
  'Operations that do not complete': OPERATION_RULES,
  Configuration: [...CONFIGURATION_RULES, brokenTemplateOutput, nodePortRange, apiWarning],
  'Changes and upgrades': [...CHANGE_RULES, ...UPGRADE_RULES],
}

export const RULES = Object.values(RULE_GROUPS).flat()

/** The `cause` of a finding. Those of a user's experiment have `custom/NAME`. See docs/reference/findings.md. */
export type FindingCause = (typeof RULES)[number]['id'] | typeof unexplained.id | `custom/${string}`

/** Returns the rule with this ID. Findings of user-defined experiments have no rule. */
export const findRule = (cause: string) => [...RULES, unexplained].find(({ id }) => id === cause)

export const FINDING_CAUSES: readonly string[] = [...RULES, unexplained].map(({ id }) => id)

/** The page that `npm run docs` generates from the rules. */
export const FINDINGS_PAGE = 'docs/reference/findings.md'
