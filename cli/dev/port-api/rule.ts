/** What a rule of the porting script is given, and helpers for the syntax tree. */
import ts from 'typescript'

export interface Editor {
  /** Replaces the text of a node. Edit the smallest node possible, because of two edits that overlap only one is made. */
  replace(node: ts.Node, text: string): void
  /** Replaces a range of positions in the node's source file. An empty range inserts. */
  replaceRange(start: number, end: number, text: string): void
  /** Lists a place that has to be ported by hand. */
  report(node: ts.Node, advice: string): void
}

/** Is called for each node of a file. It has no types to go by, so that it also works on plain JavaScript. */
export type PortingRule = (node: ts.Node, editor: Editor) => void

/** Returns `get` for both `cluster.get(…)` and `get(…)`, since scenarios destructure the methods of their cluster. */
export function getCalledName({ expression }: ts.CallExpression): string | undefined {
  if (ts.isIdentifier(expression)) return expression.text
  return ts.isPropertyAccessExpression(expression) ? expression.name.text : undefined
}
