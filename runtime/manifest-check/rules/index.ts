/** The table of rules. Every rule that one of these modules exports is in it, and their order has no effect. */

import { LINT_RULES, listRules } from '#runtime/lint/index'
import { apiWarning } from './api-warning.ts'
import * as availability from './availability.ts'
import * as changes from './changes.ts'
import * as configuration from './configuration.ts'
import { droppedPort } from './dropped-port.ts'
import { fromLintRule } from './lint.ts'
import { longerOutage } from './longer-outage.ts'
import { missingTopology } from './missing-topology.ts'
import * as network from './network.ts'
import * as operations from './operations.ts'
import * as outages from './outages.ts'
import * as permissions from './permissions.ts'
import { updateRejected } from './rejected.ts'
import * as replicaPolicies from './replica-policies.ts'
import * as routes from './routes.ts'
import * as scheduling from './scheduling.ts'
import * as shutdown from './shutdown.ts'
import * as startup from './startup.ts'
import { unexplained } from './unexplained.ts'
import * as upgrade from './upgrade.ts'

/** The rules by the title of their section in the reference. */
export const RULE_GROUPS = {
  'Pods that do not start or stay up': listRules({ ...scheduling, ...startup }),
  'Requests that fail without any disruption': listRules({ ...network, ...routes }),
  Permissions: listRules(permissions),
  'Budgets, autoscalers and spread constraints': listRules({ ...replicaPolicies, missingTopology }),
  'Downtime and failed requests': listRules({ ...availability, ...shutdown }),
  'Lost nodes and long outages': listRules(outages),
  'Operations that do not complete': listRules({ ...operations, updateRejected }),
  Configuration: listRules({ ...configuration, apiWarning }),
  Containers: LINT_RULES.containers.map(fromLintRule),
  'Templates and delivery': LINT_RULES.delivery.map(fromLintRule),
  'Names and selectors that lead nowhere': LINT_RULES.references.map(fromLintRule),
  'Changes and upgrades': listRules({ ...changes, ...upgrade, droppedPort, longerOutage }),
}

export const RULES = Object.values(RULE_GROUPS).flat()

/** The `cause` of a finding. Those of a user's experiment have `custom/NAME`. See docs/reference/findings.md. */
export type FindingCause = (typeof RULES)[number]['id'] | typeof unexplained.id | `custom/${string}`

/** Returns the rule with this ID. Findings of user-defined experiments have no rule. */
export const findRule = (cause: string) => [...RULES, unexplained].find(({ id }) => id === cause)

export const FINDING_CAUSES: readonly string[] = [...RULES, unexplained].map(({ id }) => id)

/** The page that `npm run update` generates from the rules. */
export const FINDINGS_PAGE = 'docs/reference/findings.md'
