/**
 * Warns of a placeholder whose assumed writer may not write it. If a Secret or ConfigMap is missing, and a container is
 * given its name, the simulator assumes that the container creates it, and supplies a placeholder. But a workload that
 * is no Helm hook may only read the object, and a hook may have the name for something else, such as a database.
 */
import { getKeys } from '#manifests/placeholders'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import type { Monitor, RunContext } from '../run-context.ts'

export function monitorWrittenObjects({ cluster, diagnostics }: RunContext): Monitor {
  return {
    finish() {
      for (const { placeholder, writer, isHook, isNamedAsObject } of cluster.assumedWrites.list()) {
        if (isHook && isNamedAsObject) continue
        const object = getManifestId(placeholder)
        const alternative = isHook ? 'the name means something else there' : 'it only reads the object'
        diagnostics.warn({
          id: `written-object:${object}`,
          property: `${object} is written`,
          object,
          message: `${object} was missing, so the simulator assumed that ${writer} creates it, and made up a placeholder.`,
          why: "The only evidence is that the workload is given the object's name. If nothing creates the object, the pods that need it will not start on a real cluster.",
          fix: `if the workload creates the object, ${suggestProfile(placeholder.object, writer)}. If ${alternative}, add the object to your manifests.`,
        })
      }
    },
  }
}

/** Advises how to declare that `writer`, given as `Kind/namespace/name`, creates the object. */
function suggestProfile(object: ApiObject, writer: string): string {
  const advice = 'list the object under `creates` in the description of its image'
  // The annotation cannot name another namespace.
  if (writer.split('/')[1] !== object.metadata.namespace) return advice
  const path = `${object.kind.toLowerCase()}/${object.metadata.name}`
  const entries = getKeys(object).map((key) => `${path}/${key}`)
  return `${advice}, as in the annotation orrery.dev/behaviour: "creates: ${entries.join(' ') || path}"`
}
