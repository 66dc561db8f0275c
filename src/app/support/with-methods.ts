import type { ObjectStore } from '../../ports/object-store.js';

/** Returns a view of the store in which these methods take the place of its own. */
export function withMethods(store: ObjectStore, methods: Partial<ObjectStore>): ObjectStore {
  return new Proxy(store, {
    get(target, name): unknown {
      const member: unknown = Reflect.get(name in methods ? methods : target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
