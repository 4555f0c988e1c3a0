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
  /** Changes whenever the rows need other room. */
  readonly content: string
}

/** Returns the most detailed density at which `rows` fits into the Map's viewport. */
export function useDensity(rows: RefObject<HTMLElement | null>, { nodeCount, reservedPx, content }: DensityOptions) {
  const [size, setSize] = useState('')
  const [chosen, setChosen] = useState<{ readonly key: string; readonly density: Density }>()
  const getViewport = () => rows.current?.closest('.map-viewport') as HTMLElement
  useLayoutEffect(() => {
    const viewport = getViewport()
    // The outer size does not depend on a scroll bar, which each attempt may add or remove.
    return observeSize(viewport, () => setSize(`${viewport.offsetWidth} ${viewport.offsetHeight}`), {
      box: 'border-box',
    })
  }, [])
  const key = `${size} ${reservedPx} ${content}`
  const first: Density = nodeCount > MAX_ROWS ? 'tiles' : 'names'
  const density = chosen?.key === key ? chosen.density : first
  useLayoutEffect(() => {
    if ((rows.current?.offsetHeight ?? 0) + reservedPx <= getViewport().offsetHeight) return
    if (density === 'names') setChosen({ key, density: 'columns' })
    if (density === 'columns') setChosen({ key, density: 'dots' })
    if (density === 'dots' && nodeCount > MAX_SCROLLED_ROWS) setChosen({ key, density: 'tiles' })
  }, [key, density])
  return density
}
