/** `kubectl config set-context` (kubectl/pkg/cmd/config). */
import { toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'

export const configVerbs: Verbs = {
  'config set-context': {
    description:
      'Sets the default namespace of later commands, queries and faults on this cluster and its forks, in place of the cluster option `namespace`. A condition keeps the namespace with which it was declared.',
    example: 'config set-context --current --namespace=shop',
    flags: ['current'],
    isReadOnly: true,
    run(session) {
      const { current, namespace } = session.flags
      if (!current || session.operands.length > 0)
        throw toNotSimulated(
          'named contexts are not simulated; use kubectl config set-context --current --namespace=NAME',
        )
      if (namespace !== undefined) session.nextNamespace = namespace || 'default'
      session.write('Context "orrery" modified.\n')
      return []
    },
  },
}
