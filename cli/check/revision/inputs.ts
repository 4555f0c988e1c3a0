/** The files and folders from which the present manifests were loaded, which say what else of a repository matters. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isFile, isInside, listFolder } from '../../common/confine.ts'
import { isDependencyArchive, listLocalDependencies } from './chart-dependencies.ts'
import type { Repository } from './repository.ts'

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true

const listAncestors = (path: string): string[] =>
  dirname(path) === path ? [] : [dirname(path), ...listAncestors(dirname(path))]

export class Inputs {
  private readonly paths = new Set<string>()
  private readonly repository: Repository

  /** @param read The paths that loading has announced with `noteInputFiles`. */
  constructor(repository: Repository, read: Iterable<string>) {
    this.repository = repository
    for (const path of read) this.add(path)
    // Helm reads only the archive of a `file://` dependency, but Git has its folder. The loop also visits what it adds.
    for (const path of this.paths)
      for (const folder of basename(path) === 'Chart.yaml' ? listLocalDependencies(dirname(path)) : []) {
        const { files, folders } = listFolder(folder, repository.root)
        for (const each of [...files, ...folders]) this.add(each)
      }
  }

  private add(path: string): void {
    for (const each of [resolve(path), ...(existsSync(path) ? [realpathSync(path)] : [])])
      if (isInside(this.repository.root, each)) this.paths.add(each)
  }

  /** Whether an input lies in the folder. */
  reachInto(folder: string): boolean {
    return this.paths.values().some((path) => isInside(folder, path))
  }

  haveChanged(from: string, to?: string): boolean {
    return this.listChanged(from, to).length > 0
  }

  /** Lists the inputs that differ between two commits, or between one and the working tree. */
  listChanged(from: string, to?: string): string[] {
    return this.repository.listChangedFiles(from, to).filter((file) => {
      // Git shows a submodule as one file.
      if (isFolder(file)) return this.reachInto(file)
      if (!existsSync(file)) return [file, ...listAncestors(file)].some((path) => this.paths.has(path))
      // A pipeline runs `helm dependency build` in every checkout, and not every repository ignores its output.
      const isBuilt = isDependencyArchive(file) || basename(file) === 'Chart.lock'
      return this.paths.has(file) && (!isBuilt || this.repository.isTracked(file))
    })
  }

  /** Lists the inputs that contain all others, for Git's command line. */
  listOutermost(): string[] {
    return [...this.paths].filter((path) => !listAncestors(path).some((folder) => this.paths.has(folder)))
  }

  /** Lists the ignored inputs. It adds their neighbours, because an earlier version may have read other files. */
  listIgnoredFiles(): string[] {
    const flags = ['--others', '--ignored', '--exclude-standard', '--directory', '-z']
    const ignored = new Set(this.repository.listPaths('ls-files', ...flags))
    return [...this.paths]
      .flatMap((path) => (isFolder(path) ? readdirSync(path).map((name) => join(path, name)) : path))
      .filter((file) => [file, ...listAncestors(file)].some((path) => ignored.has(path)))
      .filter((file) => isFile(file) && !isDependencyArchive(file))
  }
}
