/** `cluster.addObserver` and `cluster.profile` become the internal `cluster.clock.addObserver` and `cluster.reader.profile`. */
import ts from 'typescript'
import type { PortingRule } from '../rule.ts'

/** Other things have a `profile` too, so only these names are taken for clusters. */
const CLUSTER_NAME = /(^|\.)(c|base|fork|\w*[cC]luster)$/

export const rule: PortingRule = (node, editor) => {
  if (ts.isBindingElement(node) && (node.propertyName ?? node.name).getText() === 'addObserver')
    editor.report(node, 'take cluster, and write cluster.clock.addObserver')
  if (!ts.isPropertyAccessExpression(node)) return
  const owner = node.expression.getText()
  if (node.name.text === 'profile' && CLUSTER_NAME.test(owner)) editor.replace(node.name, 'reader.profile')
  if (node.name.text !== 'addObserver' || /(^|\.)clock$/.test(owner)) return
  // These are the usual names of a scenario's context.
  const isContext = /^(s|t|context)$/.test(owner)
  editor.replace(node.name, isContext ? 'cluster.clock.addObserver' : 'clock.addObserver')
}
