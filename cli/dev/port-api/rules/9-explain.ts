/** `cluster.explain(pod)` becomes `cluster.explainScheduling(pod)`. */
import ts from 'typescript'
import type { PortingRule } from '../rule.ts'

export const rule: PortingRule = (node, editor) => {
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return
  if (node.expression.name.text === 'explain') editor.replace(node.expression.name, 'explainScheduling')
}
