import { useState } from 'preact/hooks'
import { stringify } from 'yaml'
import type { FieldChange } from '#base/collections/field-changes'
import { usePaging } from './paged.tsx'

const PREVIEW_LINES = 6

/** A value as YAML. A long one is folded, so that it does not hide the other changes. */
function Value({ value }: { value: unknown }) {
  const [isOpen, setOpen] = useState(false)
  const lines = stringify(value, { lineWidth: 0 }).trimEnd().split('\n')
  if (isOpen || lines.length <= PREVIEW_LINES + 1) return <>{lines.join('\n')}</>
  return (
    <>
      {`${lines.slice(0, PREVIEW_LINES).join('\n')}\n`}
      <button class="link" onClick={() => setOpen(true)}>
        {lines.length - PREVIEW_LINES} more lines
      </button>
    </>
  )
}

/** The fields that changed, each with its path, its old value and its new value. */
export function FieldDiff({ changes }: { changes: readonly FieldChange[] }) {
  const [visible, more] = usePaging(changes, 40)
  return (
    <div>
      {visible.map(({ path, before, after }) => (
        <div key={path} class="field">
          <code class="wrap">
            {path.split(/(?<=\.)/).map((part) => [part, <wbr />])}
            {before !== undefined && (
              <del>
                <Value value={before} />
              </del>
            )}
            {after !== undefined && (
              <ins>
                <Value value={after} />
              </ins>
            )}
          </code>
        </div>
      ))}
      {more}
    </div>
  )
}
