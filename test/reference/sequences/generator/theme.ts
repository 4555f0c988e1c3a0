/** A theme generates the operations on one subject, such as a Deployment. These parts are shared among themes. */
import type { Kind } from '../kinds.ts'
import { LABELS, remove, TAINT } from '../operations.ts'
import type { NameOrIndex, Operation, WriteOperation } from '../types.ts'
import type { createChoices, Weighted } from './choices.ts'

export interface ThemeContext extends ReturnType<typeof createChoices> {
  /** Whether the sequence has nodes of its own, which it may taint and fill. */
  readonly hasNodes: boolean
}

export type Changes = Weighted<Operation | readonly Operation[]>

export interface Theme {
  readonly createSubject: () => WriteOperation
  readonly changes: Changes
}

export const generateImage = ({ oneOf }: ThemeContext): string => oneOf('app:1', 'app:2', 'app:3', 'app:4', 'unready:1')

export function generateDeletion({ oneOf }: ThemeContext, kind: Kind, name: NameOrIndex): Operation {
  return remove(kind, name, oneOf(undefined, 'Background', 'Foreground', 'Orphan'))
}

export function generateResources({ oneOf }: ThemeContext): object {
  return oneOf(
    {},
    { requests: { cpu: '100m' } },
    { requests: { cpu: '250m', memory: '64Mi' }, limits: { cpu: '500m', memory: '128Mi' } },
  )
}

export function generateTolerations({ oneOf }: ThemeContext): readonly object[] {
  const anyValue = { key: TAINT.key, operator: 'Exists' }
  return [
    oneOf(anyValue, { ...TAINT, effect: 'NoSchedule' }, { ...anyValue, effect: 'NoExecute', tolerationSeconds: 3_600 }),
  ]
}

/** The pod is pinned to a node, because the scheduler chooses at random among equal ones. */
export function generatePod(context: ThemeContext, spec: object = {}) {
  const { hasNodes, maybe } = context
  return {
    metadata: { labels: LABELS },
    spec: {
      nodeSelector: { 'kubernetes.io/hostname': hasNodes ? '$NS-n1' : 'shared' },
      tolerations: hasNodes ? maybe(0.3, generateTolerations(context)) : undefined,
      containers: [
        {
          name: 'c',
          image: 'app:1',
          ports: [{ name: 'http', containerPort: 80 }],
          resources: generateResources(context),
        },
      ],
      ...spec,
    },
  }
}

export function generateClaimSpec({ oneOf, chance }: ThemeContext, storageClassName: string): object {
  return {
    accessModes: [chance(0.6) ? 'ReadWriteOnce' : oneOf('ReadWriteMany', 'ReadWriteOncePod')],
    storageClassName,
    resources: { requests: { storage: oneOf('1Gi', '2Gi') } },
  }
}
