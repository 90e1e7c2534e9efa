# frozen_string_literal: true

module Holdfast
  module Logins
    # The state is 'pending', 'machine' or nil.
    NewRecord = Struct.new(:key, :user, :value, :ttl_ms, :lifetime_ms, :limit, :limit_prefix, :agent, :address,
                           :state, keyword_init: true)

    # What a request tells about its browser.
    Client = Struct.new(:agent, :address)

    # The login records of one scope, and the rules for them that need no request.
    class Records
      # A check may skip a write that would move the expiry by up to 1%.
      TTL_MARGIN = 1.02
      HEADER_MAX = 256
      TRANSITION_BATCH = 500
      DEVICE_ID = /\A[dit][0-9a-f]{31}\z/

      # A key has the application's `prefix`, any tenant, and then `scope_part`.
      def initialize(store, prefix, scope_part, lifetime:)
        @store = store
        @prefix = prefix
        @scope_part = scope_part
        @lifetime_ms = lifetime && (lifetime.to_f * 1000).ceil
      end

      # Returns the login if all its records exist. They then last for at least `idle` seconds without a request.
      # Otherwise it ends the impersonations that follow the missing record.
      def check(login, idle = 0, address = nil)
        lasting = login.lasting(ttl_ms(idle))
        checks = keys(login).zip(login.claims, lasting.claims).map do |key, before, after|
          # With a TTL, the check of a new record does not count as the browser's return.
          ttl = after.ttl_ms if after.ttl_ms > before.ttl_ms || login.new?
          # The last user may be another person at this browser, whose addresses the earlier users must not see.
          [key, after.user.id, ttl, (address.presence if after.secret && after.equal?(lasting.claims.last))]
        end
        missing = @store.check(checks).index(false)
        return lasting if missing.nil?

        end_from(login, missing + 1)
        nil
      end

      # Like `check`, but it sends nothing if the records last long enough, and does not notice that they have ended.
      def prolong(login, idle)
        login.lasting(ttl_ms(idle)).dump == login.dump ? login : check(login, idle) || login
      end

      # Starts a login that depends on no other.
      def start(user, idle, client, limit:, machine:)
        login = Login.new([Claim.new(user, new_secret, ttl_ms(idle), Time.now.to_i)], is_new: true)
        create(login, client, state: machine ? 'machine' : 'pending', limit: (limit unless machine))
      end

      # Adds an impersonation to the `earlier` login, if any. `required` has the logins of other scopes.
      def impersonate(earlier, required, user, idle, client)
        login = required.any? ? cut(earlier, earlier&.without_impersonation_by(required)) : earlier
        login = login ? prolong(login, idle) : Login.new([])
        if required.any?
          names = required.map { |scope, other| "#{scope}:#{other.user.id}" }.join(',')
          # A first claim has a device's key. The state keeps readers of the events from taking it for a device.
          state = 'machine' if login.claims.empty?
          impersonator = UserId.new(Login::IMPERSONATOR + names, user.tenant)
          login = create(extended(login, impersonator, idle, required), Client.new, state:)
        end
        create(extended(login, user, idle), client)
      end

      # Ends the impersonations that follow the `kept` part of a login, and returns that part.
      def cut(login, kept)
        login && end_from(login, kept&.claims&.size || 0).any? ? kept&.unconfirmed : kept
      end

      # Ends the records of the claim at this index and of those after it, and returns their keys.
      def end_from(login, index) = keys(login).drop(index).each { |key| @store.delete(key, 'impersonation-end') }

      # Logs out. Returns false if somebody else had already ended the login.
      def finish(login, reason)
        # The end of an impersonation ends none of the target's devices, so it leaves their earlier logins alone.
        transitions = [transition_key(login.claims.first.user)]
        existed = (transitions | keys(login)).to_h { |key| [key, @store.delete(key, reason)] }
        existed.values_at(*keys(login)).all?
      end

      def devices(user, current = nil) = list(user, current).devices
      def id_of(login) = keys(login).last.delete_prefix(prefix_of(login.user))

      # Ends every record that the device stands for in the list.
      def end_device(user, id, current)
        return false unless id.is_a?(String) && DEVICE_ID.match?(id.b)

        prefix = prefix_of(user)
        had_transition = @store.delete(transition_key(user), 'other-device')
        return had_transition if prefix + id == transition_key(user)

        list(user, current).ids_with(id).map { |one| @store.delete(prefix + one, 'other-device') }.any?
      end

      # Moves the record to a new secret, which ends every copy of this device's cookies. Returns nil if it is gone.
      def renew(login)
        renewed = login.with_secret(new_secret)
        renewed if @store.rename(keys(login).last, keys(renewed).last, login.user.id)
      end

      def end_all(user, reason, except: nil)
        @store.delete_user(user.id, prefix_of(user), reason, except && keys(except).last)
      end

      # Creates the transition record of each user, and returns their number.
      def create_transition(users, lifetime)
        ms = (lifetime.to_f * 1000).ceil
        users.each_slice(TRANSITION_BATCH).sum do |batch|
          records = batch.map do |user|
            NewRecord.new(key: transition_key(user), user: user.id, value: value('', ''), ttl_ms: ms, lifetime_ms: ms)
          end
          @store.create(records)
          records.size
        end
      end

      def transition_done?(**which) = @store.set?(marker(**which))
      def finish_transition(**which) = @store.set(marker(**which))

      private

      def start_of_keys(tenant) = "#{@prefix}#{"@#{tenant}:" if tenant}#{@scope_part}"
      def marker(tenant: nil, name: nil) = ["#{start_of_keys(tenant)}transition", *name].join(':')
      def prefix_of(user) = "#{start_of_keys(user.tenant)}login:"
      def key(user, letter, source) = "#{prefix_of(user)}#{letter}#{Digest::SHA256.hexdigest(source)[0, 31]}"
      def transition_key(user) = key(user, 't', user.id)
      def new_secret = SecureRandom.urlsafe_base64(24)
      def ttl_ms(idle) = (idle.to_f * 1000 * TTL_MARGIN).ceil
      def list(user, current) = DeviceList.new(@store.list(user.id, prefix_of(user)), current && id_of(current))
      def value(agent, address) = JSON.generate({ agent:, address: })

      def extended(login, user, idle, required = nil)
        Login.new([*login.claims, Claim.new(user, new_secret, ttl_ms(idle), 0, required)], is_new: login.new?)
      end

      # Creates the record of the login's last claim, and returns the login.
      def create(login, client, **options)
        agent = clean(client.agent)
        address = clean(client.address)
        @store.create([NewRecord.new(key: keys(login).last, user: login.user.id, value: value(agent, address), agent:,
                                     address:, ttl_ms: login.claims.last.ttl_ms, lifetime_ms: @lifetime_ms,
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
