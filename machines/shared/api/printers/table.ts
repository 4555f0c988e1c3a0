/** The parts of a `meta.k8s.io/v1` Table. */

export type TableCell = string | number | boolean | null

export interface TableRowCondition {
  readonly type: string
  readonly status: string
  readonly reason: string
  readonly message: string
}

export interface TableColumnDefinition {
  readonly name: string
  readonly type: string
  readonly format: string
  /** Columns with priority 0 are always shown; others appear only in wide output. */
  readonly priority: number
  readonly description?: string
}
