import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ContainerFileSystem,
  createTextFile,
  emptyFileSystem,
  findFileWriteError,
  getFileEntry,
  listDirectory,
  resolveAbsolutePath,
  withContainerFile,
} from '#machines/container/files'

const mount = {
  path: '/v',
  volume: 'v',
  subPath: '',
  readOnly: false,
  files: SortedMap.of([
    ['/k', createTextFile('one')],
    ['/d/x', createTextFile('two')],
  ]),
}
const fileSystem: ContainerFileSystem = {
  readOnly: false,
  files: SortedMap.of([['/a', createTextFile('A')]]),
  mounts: [mount],
}

test('paths are made absolute', () => {
  expect([
    resolveAbsolutePath('a/../b', '/w'),
    resolveAbsolutePath('/x/./y', '/w'),
    resolveAbsolutePath('..', '/'),
  ]).toEqual(['/w/b', '/x/y', '/'])
})

test('files are found in the layer and on volumes', () => {
  expect(getFileEntry(fileSystem, '/a')?.content).toBe('A')
  expect(getFileEntry(fileSystem, '/v/k')?.content).toBe('one')
  expect(getFileEntry(fileSystem, '/v/d')?.kind).toBe('directory')
  expect(getFileEntry(fileSystem, '/v')?.kind).toBe('directory')
  expect(getFileEntry(fileSystem, '/none')).toBeUndefined()
  expect(listDirectory(fileSystem, '/')).toEqual(['a', 'v'])
  expect(listDirectory(fileSystem, '/v')).toEqual(['d', 'k'])
})

test('a subPath of a volume can be mounted', () => {
  const withSubPath = { ...fileSystem, mounts: [{ ...mount, path: '/p', subPath: '/d' }] }
  expect(getFileEntry(withSubPath, '/p/x')?.content).toBe('two')
  expect(withContainerFile(withSubPath, '/p/y', createTextFile('new'))[1]).toMatchObject({ volume: 'v', path: '/d/y' })
})

test('a write does not mutate the original file system', () => {
  const [next, change] = withContainerFile(fileSystem, '/v/k', undefined)
  expect(getFileEntry(next, '/v/k')).toBeUndefined()
  expect(getFileEntry(fileSystem, '/v/k')).toBeDefined()
  expect(change).toEqual({ volume: 'v', path: '/k', file: undefined })
  expect(withContainerFile(fileSystem, '/b', createTextFile(''))[1]).toBeUndefined()
})

test('findFileWriteError returns the reason why a path is not writable', () => {
  expect(findFileWriteError({ ...emptyFileSystem, readOnly: true }, '/x')).toBe('Read-only file system')
  expect(findFileWriteError(fileSystem, '/no/x')).toBe('nonexistent directory')
  expect(findFileWriteError(fileSystem, '/tmp/x')).toBeUndefined()
})
