/** The table columns that the API server returns for `kubectl get` (`metav1.TableColumnDefinition`). */
import type { PrinterColumn, ResourceInfo } from '../schema/schema.ts'
import { getPrintableColumns } from './printer-columns.ts'
import type { TableColumnDefinition } from './table.ts'

const NAME: TableColumnDefinition = { name: 'Name', type: 'string', format: 'name', priority: 0 }
const AGE: TableColumnDefinition = { name: 'Age', type: 'date', format: '', priority: 0 }
const CREATED_AT: TableColumnDefinition = { name: 'Created At', type: 'date', format: '', priority: 0 }

/**
 * Returns a resource's table columns. A custom resource shows its name and its printer columns, or its age if it has
 * none. A built-in resource without a printer shows `Created At`.
 */
export function getTableColumns({ columns, printerColumns, custom }: ResourceInfo): readonly TableColumnDefinition[] {
  if (columns !== undefined) return columns
  if (printerColumns !== undefined) return [NAME, ...getPrintableColumns(printerColumns).map(toTableColumn)]
  return custom ? [NAME, AGE] : [NAME, CREATED_AT]
}

type Column = Omit<PrinterColumn, 'jsonPath'>
export const toTableColumn = ({ name, type, format = '', priority = 0 }: Column): TableColumnDefinition => ({
  name,
  type,
  format,
  priority,
})
