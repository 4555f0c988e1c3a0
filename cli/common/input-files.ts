/** Tells the inspector which files a test depends on, so that it can load the test again when they change. */

let listener: ((path: string) => void) | undefined

export function setInputFileListener(next: typeof listener): void {
  listener = next
}

export const areInputFilesWatched = (): boolean => listener !== undefined

/** Announces files or folders before they are read. They need not exist. */
export function noteInputFiles(...paths: readonly string[]): void {
  for (const path of paths) listener?.(path)
}
