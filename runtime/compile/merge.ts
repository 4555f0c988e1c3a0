/**
 * A context with some fields changed. `{ ...context, ...change }` looks every field up by name in an engine that meets
 * the contexts of eighty machines at one place: 0.6 µs for thirty fields. Written out for the fields that a context has,
 * the copy is made in the engine's own layout, for a tenth of that.
 */
import type { Context } from './operations.ts'

/** For contexts of just the fields it was made for; `undefined` when the change brings a field they lack. No change, no copy. */
export type Merge = (context: Context, change: Context) => Context | undefined

const known = new Map<string, Merge>()

/** The contexts of one machine are born with the same fields: theirs is found without looking for it. */
export class Births {
  private fields: readonly string[] = []
  private merge: Merge | undefined

  mergeFor(context: Context): Merge {
    if (this.merge === undefined || !hasJust(this.fields, context)) {
      this.fields = Object.keys(context)
      this.merge = mergeFor(context)
    }
    return this.merge
  }
}

function hasJust(fields: readonly string[], context: Context): boolean {
  let i = 0
  for (const field in context) if (field !== fields[i++]) return false
  return i === fields.length
}

export function mergeFor(context: Context): Merge {
  const fields = Object.keys(context)
  const key = fields.join('\0')
  let merge = known.get(key)
  if (merge === undefined) {
    merge = written(fields)
    known.set(key, merge)
  }
  return merge
}

/** Where code may not be made from text (a page with a strict policy), the fields are looked up after all. */
function written(fields: readonly string[]): Merge {
  const copy = fields.map((field) => `${JSON.stringify(field)}: context[${JSON.stringify(field)}]`)
  const cases = fields.map((field) => {
    const name = JSON.stringify(field)
    return `case ${name}: merged[${name}] = change[${name}]; break`
  })
  const body = `
    if (change === context) return context
    let merged
    for (const field in change) {
      merged ??= { ${copy.join(', ')} }
      switch (field) {
        ${cases.join('\n')}
        default: return undefined
      }
    }
    return merged ?? context`
  try {
    return new Function('context', 'change', body) as Merge
  } catch {
    return (context, change) => ({ ...context, ...change })
  }
}
