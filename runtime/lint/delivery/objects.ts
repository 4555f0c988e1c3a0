/** Rules for what the simulator installs, although a real cluster or tool may refuse or ignore it. */

import { groupDefinitions, isConflict, listRepeatedObjects } from '#manifests/duplicates'
import type { LocatedManifest } from '#manifests/problems'
import { listMovedNodePorts } from '#manifests/service-addresses'
import { getManifestId } from '#manifests/source-position'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { defineLintRule } from '../rule.ts'

/** kubectl applies a copy without a word, but it often stands where another object was meant to be. */
function findPastedCopies(manifests: readonly LocatedManifest[]) {
  return groupDefinitions(manifests).flatMap((group) => {
    const copies = group.filter((each) => group.some((other) => other !== each && isConflict(each, other)))
    const [first] = copies
    if (first === undefined) return []
    const places = copies.flatMap(({ source }) => (source ? `${source.file}:${source.line}` : []))
    return {
      object: getManifestId(first),
      message: `is defined ${copies.length} times${places.length > 0 ? `, at ${places.join(' and ')}` : ''}`,
      fix: 'Keep one definition. If a copy was meant to become another object, that object is missing.',
    }
  })
}

/** Loading has already refused the copies that differ. */
export const repeatedObject = defineLintRule({
  id: 'repeated-object',
  summary:
    'The manifests have identical copies of an object, which may stand where another object was meant to be. If a chart renders them, Helm 4 installs it, but Helm 3 fails. Both versions run a repeated hook once for each copy.',
  severity: 'warning',
  detect: ({ manifests }) => {
    const ofCharts = listRepeatedObjects(manifests).map(({ object, warning }) => ({ object, message: warning }))
    const pasted = findPastedCopies(manifests).filter(({ object }) => !ofCharts.some((each) => each.object === object))
    return [...ofCharts, ...pasted].map((each) => ({ ...each, evidence: ['The copies are identical'] }))
  },
  fix: 'Render the object only once, for example by moving it out of a `range` loop.',
})

export const ignoredImage = defineLintRule({
  id: 'ignored-image',
  summary: 'An entry under `images` in a kustomization matches no container, so kustomize ignores it.',
  severity: 'warning',
  detect: ({ manifests }) =>
    manifests.flatMap((manifest) =>
      (manifest.source?.ignoredImages ?? []).map(({ name, place, similarName }) => ({
        object: getManifestId(manifest),
        detail: name,
        message: `kustomize ignores the images entry "${name}" in ${place}, because no container has that image`,
        evidence: ['The image that the entry sets is not in the output of kustomize'],
        fix:
          similarName && `If the entry is meant for the image ${similarName}, give it that name. Otherwise remove it.`,
      })),
    ),
  fix: 'Give the entry the name that the image has in the resources, after any change by a base. Or remove the entry.',
})

/** The simulated cluster accepts any node port, because the range of a real one can be configured. */
export const nodePortRange = defineLintRule({
  id: 'node-port-range',
  summary:
    'A Service asks for a node port that a cluster with the default range rejects. The finding is a warning, because the range can be configured.',
  severity: 'warning',
  detect: (view) =>
    view.objects.flatMap((service) =>
      listMovedNodePorts(service).map((port) => ({
        object: getId(service),
        detail: String(port),
        message: `node port ${port} is outside the default range 30000-32767, so the API server rejects the Service unless its --service-node-port-range is wider`,
        evidence: ['The check has moved the port into that range, to test the rest'],
        assumption: 'Your cluster has the default --service-node-port-range.',
      })),
    ),
  fix: 'Choose a port in that range, or remove nodePort. If your cluster has a wider range, suppress this finding.',
})
