/** Makes the inferred types of machines valid for every supported version of XState. */
import ts from 'typescript'

/**
 * The number of type parameters of `StateMachine` in the oldest supported XState. Later ones can keep their defaults.
 */
const OLDEST_PARAMETER_COUNT = 14

/** Returns the text of a declaration file without the type arguments that the oldest XState does not have. */
export function removeNewerTypeArguments(text) {
  if (!text.includes('StateMachine<')) return text
  const surplus = []
  const visit = (node) => {
    ts.forEachChild(node, visit)
    const isMachineType = (node.qualifier ?? node.typeName)?.text === 'StateMachine'
    if (isMachineType && node.typeArguments.length > OLDEST_PARAMETER_COUNT)
      surplus.push([node.typeArguments[OLDEST_PARAMETER_COUNT - 1].end, node.typeArguments.end])
  }
  visit(ts.createSourceFile('machine.d.ts', text, ts.ScriptTarget.Latest))
  return surplus.reduceRight((rest, [start, end]) => rest.slice(0, start) + rest.slice(end), text)
}
