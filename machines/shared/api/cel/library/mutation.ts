/** The CEL types and functions of mutations (k8s.io/apiserver/pkg/cel/mutation and library/jsonpatch.go). */
import type { CelLibrary } from '../engine.ts'

const JSON_PATCH_FIELDS = { op: 'string', path: 'string', from: 'string', value: 'dyn' }

export const CEL_MUTATION_LIBRARY: CelLibrary = {
  namespace: 'jsonpatch',
  functions: {
    'jsonpatch.escapeKey(string): string': (key: string) => key.replaceAll('~', '~0').replaceAll('/', '~1'),
  },
  findMessageType(name) {
    if (name === 'JSONPatch') return { fields: JSON_PATCH_FIELDS }
    return name.split('.')[0] === 'Object' ? {} : undefined
  },
}
