/** Chooses how much the Map shows of each node. */
import type { RefObject } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { observeSize } from '../../frame.tsx'

/**
 * With `columns`, components are named once above the rows. With `dots`, pods also lose their names. With `tiles`,
 * components show only their health, and several nodes share a line.
 */
type Density = 'names' | 'columns' | 'dots' | 'tiles'

/** No screen has room for more rows than this, so they are not even tried. */
const MAX_ROWS = 40
/** Up to this number of nodes, scrolling is better than losing the states of their components. */
const MAX_SCROLLED_ROWS = 12

interface DensityOptions {
  readonly nodeCount: number
  /** The height to leave free below the rows. */
  readonly reservedPx: number
  /** The further height to leave free, unless that would cost the pods their names. */
  readonly noticePx: number
  /** The width that the line of a pod needs. */
  readonly podWidthPx: number
  /** Changes whenever the rows need other room. */
  readonly content: string
}

interface Arrangement {
  readonly density: Density
  /** Whether the pods of a node are below its components, because their names and states do not fit beside them. */
  readonly hasPodsBelow: boolean
}

/** Returns the most detailed arrangement in which `rows` fits into the Map's viewport. */
export function useDensity(rows: RefObject<HTMLElement | null>, options: DensityOptions): Arrangement {
  const { nodeCount, reservedPx, noticePx, podWidthPx, content } = options
  const [size, setSize] = useState('')
  const [chosen, setChosen] = useState<Arrangement & { readonly key: string }>()
  const getViewport = () => rows.current?.closest('.map-viewport') as HTMLElement
  useLayoutEffect(() => {
    const viewport = getViewport()
    // The outer size does not depend on a scroll bar, which each attempt may add or remove.
    return observeSize(viewport, () => setSize(`${viewport.offsetWidth} ${viewport.offsetHeight}`), {
      box: 'border-box',
    })
  }, [])
  const key = `${size} ${reservedPx} ${noticePx} ${podWidthPx} ${content}`
  const first: Density = nodeCount > MAX_ROWS ? 'tiles' : 'names'
  const { density, hasPodsBelow } = chosen?.key === key ? chosen : { density: first, hasPodsBelow: false }
  useLayoutEffect(() => {
    const pods = rows.current?.querySelector<HTMLElement>('.node-rows .pods.named')
    if (pods && !hasPodsBelow && pods.offsetWidth < podWidthPx) {
      setChosen({ key, density, hasPodsBelow: true })
      return
    }
    const freePx = density === 'names' ? reservedPx + noticePx : reservedPx
    if ((rows.current?.offsetHeight ?? 0) + freePx <= getViewport().offsetHeight) return
    if (density === 'names') setChosen({ key, density: 'columns', hasPodsBelow })
    if (density === 'columns') setChosen({ key, density: 'dots', hasPodsBelow: false })
    if (density === 'dots' && nodeCount > MAX_SCROLLED_ROWS) setChosen({ key, density: 'tiles', hasPodsBelow: false })
  }, [key, density, hasPodsBelow])
  return { density, hasPodsBelow }
}
