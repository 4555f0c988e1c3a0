/** The temporary folders that hold a copy of a Git revision. Their paths mean nothing to a user or to a file watcher. */

export const REVISION_FOLDER_PREFIX = 'orrery-revision-'

export const isInRevisionFolder = (path: string): boolean => path.includes(REVISION_FOLDER_PREFIX)
