/** YAML aliases that parse but cannot be expanded. */

import { type Document, visit } from 'yaml'
import { exceedsNestingDepth } from '#api/meta/request-limits'
import { UNRESOLVED_ALIAS_MESSAGE } from '#base/encoding/syntax-errors'
import { explainStackOverflow, MAX_MANIFEST_DEPTH, TOO_DEEP_MESSAGE } from './nesting.ts'
import { getYamlNodeOffset } from './problems.ts'

/** Finds an undefined or circular alias, a bad merge key, or excessive size or depth. `offset` counts characters. */
export function findYamlAliasProblem(document: Document): { offset: number; message: string } | undefined {
  let problem: ReturnType<typeof findYamlAliasProblem>
  const anchors = new Map<string, unknown>()
  try {
    visit(document, {
      Value: (_, node) => {
        if (node.anchor !== undefined) anchors.set(node.anchor, node)
      },
      Alias: (_, alias, ancestors) => {
        const target = anchors.get(alias.source)
        if (target !== undefined && !ancestors.some((ancestor) => ancestor === target)) return
        const message = target === undefined ? UNRESOLVED_ALIAS_MESSAGE : `the alias *${alias.source} contains itself`
        problem ??= { offset: getYamlNodeOffset(alias), message }
      },
    })
    if (problem === undefined && exceedsNestingDepth(document.toJS(), MAX_MANIFEST_DEPTH))
      return { offset: getYamlNodeOffset(document.contents), message: TOO_DEEP_MESSAGE }
    return problem
  } catch (error) {
    return { offset: getYamlNodeOffset(document.contents), message: explainStackOverflow((error as Error).message) }
  }
}
