/** Builds the layout of the Go structs of a pod template, which its hash depends on. */
import type { GoStructs } from '#api/versions/template-structs'
import type { GoTypes } from './recording.ts'

const TYPE_NAME = /io\.k8s[\w.-]+/g

/** `io.k8s.api.core.v1.Volume` is printed as `v1.Volume`. */
const toPrintedType = (type: string): string =>
  type.replace(TYPE_NAME, (name) => name.split('.').slice(-2).join('.')).replace('[]byte', '[]uint8')

export function buildTemplateStructs(types: GoTypes): GoStructs {
  const reachable = new Set(['io.k8s.api.core.v1.PodTemplateSpec'])
  const structs: Record<string, GoStructs[string]> = {}
  for (const name of reachable) {
    const { fields } = types[name] ?? {}
    if (fields === undefined) continue
    for (const { type } of fields) for (const [used] of type.matchAll(TYPE_NAME)) reachable.add(used)
    structs[toPrintedType(name)] = Object.fromEntries(
      fields.map((field) => [field.name, [toPrintedType(field.type), field.tags['json']?.split(',')[0] ?? '']]),
    )
  }
  return structs
}
