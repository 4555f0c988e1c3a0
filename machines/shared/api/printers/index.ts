/** Builds and formats the tables that `kubectl get` shows. */
export { getTableColumns } from './columns.ts'

export { buildTableRow } from './rows.ts'
export { sortObjectsForTable } from './server-rows.ts'
