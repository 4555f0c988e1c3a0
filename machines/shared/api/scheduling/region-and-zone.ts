/** Reads a node's topology labels (`GetZoneKey` in component-helpers/node/topology). */
import type { Labels } from '../selectors/selector.ts'

const [REGION_LABEL, ZONE_LABEL] = ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone']
/** The deprecated labels take precedence on a node that has both sets. */
const [LEGACY_REGION_LABEL, LEGACY_ZONE_LABEL] = [
  'failure-domain.beta.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
]

/** Returns a node's region and zone, with an empty string for a missing label. */
export const getRegionAndZone = (labels: Labels): readonly [region: string, zone: string] => [
  labels[LEGACY_REGION_LABEL] ?? labels[REGION_LABEL] ?? '',
  labels[LEGACY_ZONE_LABEL] ?? labels[ZONE_LABEL] ?? '',
]
