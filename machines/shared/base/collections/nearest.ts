export { findNearestName } from '#runtime/actor/contract'
