# frozen_string_literal: true

module Holdfast
  module Logins
    # The state is 'pending', 'machine' or nil. Each caller is the key and the user of a record that must exist.
    NewRecord = Struct.new(:key, :user, :value, :ttl_ms, :lifetime_ms, :limit, :limit_prefix, :agent, :address,
                           :state, :callers, keyword_init: true)

    # What a request tells about its browser.
    Client = Struct.new(:agent, :address)

    # The login records of one scope, and the rules for them that need no request.
    class Records
      # A check may skip a write that would move the expiry by up to 1%.
      TTL_MARGIN = 1.02
      HEADER_MAX = 256
      TRANSITION_BATCH = 500

      # A key has the application's `prefix`, any tenant, and then `scope_part`.
      # The block returns the records of all scopes with this kind of user.
      def initialize(store, prefix, scope_part, lifetime:, &alike)
        @alike = alike
        @store = store
        @prefix = prefix
        @scope_part = scope_part
        @lifetime_ms = lifetime && (lifetime.to_f * 1000).ceil
      end

      # Returns the login if all its records exist. They then last for at least `idle` seconds without a request.
      def check(login, idle = 0, address = nil)
        lasting = login.lasting(ttl_ms(idle))
        checks = keys(login).zip(login.claims, lasting.claims).map do |key, before, after|
          # With a TTL, the check of a new record does not count as the browser's return.
          # A renamed transition record has no TTL in its claim, and keeps its own.
          ttl = after.ttl_ms if (after.ttl_ms > before.ttl_ms && before.ttl_ms.positive?) || login.new?
          # The last user may be another person at this browser, whose addresses the earlier users must not see.
          [key, after.user.id, ttl, (address.presence if after.secret && after.equal?(lasting.claims.last))]
        end
        lasting if @store.check(checks).all?
      end

      # Like `check`, but it sends nothing if the records last long enough, and does not notice that they have ended.
      def prolong(login, idle)
        login.lasting(ttl_ms(idle)).dump == login.dump ? login : check(login, idle) || login
      end

      # Starts a login that depends on no other. If one of the callers has ended, this raises NotLoggedInError.
      def start(user, idle, client, limit:, machine:, callers: [])
        login = Login.new([Claim.new(user, new_secret, ttl_ms(idle), Time.now.to_i)], is_new: true)
        create(login, client, state: machine ? 'machine' : 'pending', limit: (limit unless machine), callers:)
      end

      # Adds an impersonation to the `earlier` login, if any. `required` has the logins of other scopes.
      # The block returns the callers of a login. If one of them has ended, this raises NotLoggedInError.
      def impersonate(earlier, required, user, idle, client, &)
        login = required.any? ? cut(earlier, earlier&.without_impersonation_by(required)) : earlier
        login = login ? prolong(login, idle) : Login.new([])
        if required.any?
          names = required.map { |scope, other| "#{scope}:#{other.user.id}" }.join(',')
          # A first claim has a device's key. The state keeps readers of the events from taking it for a device.
          state = 'machine' if login.claims.empty?
          impersonator = UserId.new(Login::IMPERSONATOR + names, user.tenant)
          login = create(extended(login, impersonator, idle, required), Client.new, state:, &)
        end
        create(extended(login, user, idle), client, &)
      end

      # Ends the impersonations that follow the `kept` part of a login, and returns that part.
      def cut(login, kept)
        login && end_from(login, kept&.claims&.size || 0).any? ? kept&.unconfirmed : kept
      end

      # Ends the records of the claim at this index and of those after it, and returns their keys.
      def end_from(login, index) = keys(login).drop(index).each { |key| @store.delete(key, 'impersonation-end') }

      # Ends what remains of a refused impersonation. It takes pairs of a key and a user, the administrator's first.
      def abandon(chain) = chain.any? && @store.abandon(chain)

      # Logs out. Returns false if somebody else had already ended the login.
      def finish(login, reason)
        # The end of an impersonation ends none of the target's devices, so it leaves their earlier logins alone.
        transitions = [transition_key(login.claims.first.user)]
        existed = (transitions | keys(login)).to_h { |key| [key, @store.delete(key, reason)] }
        existed.values_at(*keys(login)).all?
      end

      # Ends a login's device, and the record of its renewal, if any. A transition record stands for other logins too.
      def discard(login, renewed)
        @store.delete(keys(login).first, 'application') if login.claims.first.secret
        @store.delete(keys(renewed).last, 'application') if renewed
      end

      def id_of(login) = keys(login).last.delete_prefix(prefix_of(login.user))
      def callers(login) = keys(login).zip(login.claims.map { |claim| claim.user.id })

      # The login with a new secret, and the pair of keys that moves its record there.
      def renewal(login) = login.with_secret(new_secret).then { |moved| [moved, [keys(login).last, keys(moved).last]] }

      # `alike` has the records of all scopes with this kind of user.
      def devices(user, alike, callers = [])
        @store.devices(user.id, prefixes(user, alike), callers).map { |row| Device.from_row(row) }
      end

      def end_device(user, id, alike, callers) = @store.end_device(user.id, id, prefixes(user, alike), callers)

      def end_others(user, alike, callers, renames, reason)
        prefixes = prefixes(user, alike)
        count = @store.end_others(user.id, prefixes, callers, renames, reason)
        # The user can also be behind her own impersonation. That record has kept its secret, which a thief may have.
        spared = callers.filter_map { |key, id| key if id == user.id && key.start_with?(*prefixes) }
        count + (spared.uniq - renames.map(&:first)).count { |key| @store.delete(key, reason) }
      end

      def end_all(user, reason) = @store.delete_user(user.id, prefix_of(user), reason)

      # Creates the transition record of each user, and returns their number.
      def create_transition(users, lifetime)
        ms = (lifetime.to_f * 1000).ceil
        users.each_slice(TRANSITION_BATCH).sum do |batch|
          records = batch.map do |user|
            NewRecord.new(key: transition_key(user), user: user.id, value: value(user), ttl_ms: ms, lifetime_ms: ms)
          end
          @store.create(records)
          records.size
        end
      end

      def transition_done?(**which) = @store.set?(marker(**which))
      def finish_transition(**which) = @store.set(marker(**which))

      protected

      def prefix_of(user) = "#{start_of_keys(user.tenant)}login:"
      def start_of_keys(tenant) = "#{@prefix}#{"@#{tenant}:" if tenant}#{@scope_part}"

      private

      def marker(tenant: nil, name: nil) = ["#{start_of_keys(tenant)}transition", *name].join(':')
      def prefixes(user, alike) = alike.map { |records| records.prefix_of(user) }
      def key(user, letter, source) = "#{prefix_of(user)}#{letter}#{Digest::SHA256.hexdigest(source)[0, 31]}"
      def transition_key(user) = key(user, 't', user.id)
      def new_secret = SecureRandom.urlsafe_base64(24)
      def ttl_ms(idle) = (idle.to_f * 1000 * TTL_MARGIN).ceil

      # `guards` tells `holdfast delete --user` in which scopes the user's ID is the same person.
      def value(user, agent = '', address = '')
        guards = (@scopes_alike ||= @alike&.call || []).map { |records| records.start_of_keys(user.tenant) }
        JSON.generate({ agent:, address:, guards: (guards if guards.many?) }.compact)
      end

      def extended(login, user, idle, required = nil)
        Login.new([*login.claims, Claim.new(user, new_secret, ttl_ms(idle), 0, required)], is_new: login.new?)
      end

      # Creates the record of the login's last claim, and returns the login.
      def create(login, client, **options)
        agent = clean(client.agent)
        address = clean(client.address)
        options[:callers] = yield(login) - callers(login).last(1) if block_given?
        @store.create([NewRecord.new(key: keys(login).last, user: login.user.id, agent:, address:,
                                     value: value(login.user, agent, address),
                                     ttl_ms: login.claims.last.ttl_ms, lifetime_ms: @lifetime_ms,
                                     limit_prefix: "#{prefix_of(login.user)}d", **options)])
        login
      end

      def keys(login)
        login.claims.each_with_index.map do |claim, index|
          next transition_key(claim.user) unless claim.secret

          key(claim.user, index.zero? ? 'd' : 'i', claim.secret)
        end
      end

      def clean(header)
        header.to_s.byteslice(0, 4 * HEADER_MAX).force_encoding('UTF-8').scrub('').gsub(/\p{Cc}/, '')[0, HEADER_MAX]
      end
    end
  end
end
