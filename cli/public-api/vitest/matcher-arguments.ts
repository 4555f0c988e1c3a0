import type * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'

/** The first argument of an implementation is the value in `expect`, which is not part of the user's call. */
export const checkMatcherArguments = (signature: string, args: IArguments, schemas: readonly v.GenericSchema[]): void =>
  checkArguments(signature, [...args].slice(1), schemas)
