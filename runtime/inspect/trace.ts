/** The trace of an actor system as an RxJS Observable. */
// The package root would add 200 modules to every start-up.
import { Observable } from 'rxjs/internal/Observable'
import type { ActorSystem } from '../actor-system.ts'
import { withSynchronousErrors } from '../observable.ts'
import type { TraceRecord } from '../trace.ts'

/** Emits a record for every delivery and actor start while subscribed. It never completes. */
export const trace$ = (system: ActorSystem): Observable<TraceRecord> =>
  new Observable((subscriber) => system.observe((record) => withSynchronousErrors(() => subscriber.next(record))))
