import { stringify } from 'yaml'
import type { FieldChange } from '#inspection/field-changes'
import { usePaging } from './paged.tsx'

const formatValue = (value: unknown): string => stringify(value, { lineWidth: 0 }).trimEnd()

/** The fields that changed, each with its path, its old value and its new value. */
export function FieldDiff({ changes }: { changes: readonly FieldChange[] }) {
  const [visible, more] = usePaging(changes, 40)
  return (
    <div>
      {visible.map(({ path, before, after }) => (
        <div key={path} class="field">
          <code class="wrap">
            {path.split(/(?<=\.)/).map((part) => [part, <wbr />])}
            {before !== undefined && <del>{formatValue(before)}</del>}
            {after !== undefined && <ins>{formatValue(after)}</ins>}
          </code>
        </div>
      ))}
      {more}
    </div>
  )
}
