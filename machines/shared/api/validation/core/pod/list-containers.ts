/** Lists the containers of a Pod with their field paths (`VisitContainersWithPath`). */
import type { core } from '#protocol/objects'

export const listContainers = (field: string, spec: core.PodSpec): readonly (readonly [string, core.Container])[] =>
  (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    (spec[list] ?? []).map((container, i) => [`${field}.${list}[${i}]`, container] as const),
  )
