/** The findings of the manifest check for those broken references that no experiment shows. */

import { groupBy } from '#actor-model/base/collections'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { defineLintRule } from '../rule.ts'
import { listWorkingObjects } from '../view.ts'
import { tlsSecret } from './certificates.ts'
import { subPathKey, variableOrder } from './containers.ts'

export const brokenReference = defineLintRule({
  id: 'broken-reference',
  summary: 'A `subPath` names a file that its volume lacks, or a route names a TLS Secret that nothing supplies.',
  severity: 'warning',
  detect(view) {
    const ids = new Set(listWorkingObjects(view).map(getId))
    const rules = view.assumeMissing ? [subPathKey] : [subPathKey, tlsSecret]
    return rules.flatMap((rule) => rule.detect(view)).filter(({ object }) => ids.has(object))
  },
  fix: 'Correct the name, or add what is missing. If your cluster has the Secret, list it under `provided`.',
})

/** The kubelet expands `$(NAME)` only if the variable is defined earlier, and otherwise leaves the text as it is. */
export const unexpandedVariable = defineLintRule({
  id: 'unexpanded-variable',
  summary:
    'A `$(NAME)` in `env`, `command` or `args` refers to a variable that is not defined, or only further down in `env`, so Kubernetes does not expand the reference.',
  severity: 'warning',
  detect(view) {
    const ids = new Set(view.objects.map(getId))
    const broken = variableOrder.detect(view).filter(({ object }) => ids.has(object))
    return groupBy(broken, ({ object }) => object).map(([{ object, message }, ...others]) => ({
      object,
      message,
      evidence: ['The container gets the literal text', ...others.map((other) => `Also, ${other.message}`)],
    }))
  },
  fix: variableOrder.fix,
})
