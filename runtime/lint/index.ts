/** The tables of lint rules. Every rule that one of the modules in `LINT_RULES` exports is in that table. */

import { compareStrings } from '#base/collections/compare'
import * as disks from './containers/disks.ts'
import * as heaps from './containers/heaps.ts'
import * as mounts from './containers/mounts.ts'
import * as passwords from './containers/passwords.ts'
import * as ports from './containers/ports.ts'
import * as tags from './containers/tags.ts'
import * as hooks from './delivery/hooks.ts'
import * as objects from './delivery/objects.ts'
import * as templates from './delivery/templates.ts'
import { scaleTarget } from './references/autoscalers.ts'
import { tlsSecret } from './references/certificates.ts'
import { subPathKey, variableOrder } from './references/containers.ts'
import * as findings from './references/findings.ts'
import { clusterHost } from './references/hosts.ts'
import * as names from './references/misspelt-names.ts'
import { requiredObject } from './references/objects.ts'
import { ingressClass, routeBackend, routeParent } from './references/routes.ts'
import { namedTargetPort, podSelector, sharedSelector } from './references/selectors.ts'
import * as selectors from './references/unmatched-selectors.ts'

/** Picks the rules from the exports of some modules, in the order of their IDs. */
export const listRules = <Exports extends object>(exports: Exports) =>
  (Object.values(exports) as Extract<Exports[keyof Exports], { id: string }>[])
    .filter((each) => 'detect' in Object(each))
    .sort((a, b) => compareStrings(a.id, b.id))

/** The rules that the manifest check runs, by their folder. */
export const LINT_RULES = {
  references: listRules({ ...findings, ...names, ...selectors }),
  containers: listRules({ ...disks, ...heaps, ...mounts, ...passwords, ...ports, ...tags }),
  delivery: listRules({ ...hooks, ...objects, ...templates }),
}

/** The rules that tests run. The check finds the mistakes of the first twelve through other rules, mostly by their harm. */
export const TEST_RULES = [
  requiredObject,
  scaleTarget,
  podSelector,
  sharedSelector,
  namedTargetPort,
  routeBackend,
  routeParent,
  ingressClass,
  tlsSecret,
  subPathKey,
  clusterHost,
  variableOrder,
  ...Object.values(LINT_RULES)
    .flat()
    .filter(({ warning }) => warning !== undefined),
]
