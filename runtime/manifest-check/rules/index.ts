/** The table of rules. Every rule that one of these modules exports is in it, and their order has no effect. */

import { compareStrings } from '#base/collections/compare'
import { apiWarning } from './api-warning.ts'
import * as availability from './availability.ts'
import * as changes from './changes.ts'
import * as configuration from './configuration.ts'
import * as containers from './containers.ts'
import * as delivery from './delivery.ts'
import { droppedPort } from './dropped-port.ts'
import { longerOutage } from './longer-outage.ts'
import { missingTopology } from './missing-topology.ts'
import * as network from './network.ts'
import { nodePortRange } from './node-port-range.ts'
import * as operations from './operations.ts'
import * as outages from './outages.ts'
import { oversizedHeap } from './oversized-heap.ts'
import * as permissions from './permissions.ts'
import * as references from './references.ts'
import { updateRejected } from './rejected.ts'
import { repeatedObject } from './repeated-object.ts'
import * as replicaPolicies from './replica-policies.ts'
import * as routes from './routes.ts'
import * as scheduling from './scheduling.ts'
import * as shutdown from './shutdown.ts'
import * as startup from './startup.ts'
import { brokenTemplateOutput } from './template-debris.ts'
import { unexplained } from './unexplained.ts'
import * as upgrade from './upgrade.ts'
import { wrongPassword } from './wrong-password.ts'

const listRules = <Exports extends object>(exports: Exports) =>
  (Object.values(exports) as Extract<Exports[keyof Exports], { id: string }>[])
    .filter((each) => 'detect' in each)
    .sort((a, b) => compareStrings(a.id, b.id))

/** The rules by the title of their section in the reference. */
export const RULE_GROUPS = {
  'Pods that do not start or stay up': listRules({ ...scheduling, ...startup, oversizedHeap }),
  'Requests that fail without any disruption': listRules({ ...network, ...routes }),
  Permissions: listRules(permissions),
  'Budgets, autoscalers and spread constraints': listRules({ ...replicaPolicies, missingTopology }),
  'Downtime and failed requests': listRules({ ...availability, ...shutdown }),
  'Lost nodes and long outages': listRules(outages),
  'Operations that do not complete': listRules({ ...operations, updateRejected }),
  Configuration: listRules({
    ...configuration,
    ...containers,
    ...delivery,
    brokenTemplateOutput,
    repeatedObject,
    nodePortRange,
    apiWarning,
    wrongPassword,
  }),
  'Names and selectors that lead nowhere': listRules(references),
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
