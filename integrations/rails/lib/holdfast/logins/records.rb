# frozen_string_literal: true

module Holdfast
  module Logins
    # The state is 'pending', 'machine' or nil.
    NewRecord = Struct.new(:key, :user, :value, :ttl_ms, :lifetime_ms, :limit, :limit_prefix, :agent, :state,
                           keyword_init: true)

    # The login records of one scope, and the rules for them that need no request.
    class Records
      # A check may skip a write that would move the expiry by up to 1%.
      TTL_MARGIN = 1.02
      HEADER_MAX = 256
      TRANSITION_BATCH = 500
      DEVICE_ID = /\A[dit][0-9a-f]{31}\z/

      def initialize(store, prefix, limit:, lifetime:)
        @store = store
        @marker = "#{prefix}transition"
        @prefix = "#{prefix}login:"
        @limit = limit
        @lifetime_ms = lifetime && (lifetime.to_f * 1000).ceil
      end

      # Returns the login if all its records exist. They then last for at least `idle` seconds without a request.
      def check(login, idle = 0)
        lasting = login.lasting(ttl_ms(idle))
        checks = keys(login).zip(login.claims, lasting.claims).map do |key, before, after|
          # With a TTL, the check of a new record does not count as the browser's return.
          [key, after.user, (after.ttl_ms if after.ttl_ms > before.ttl_ms || login.new?)]
        end
        lasting if @store.check(checks)
      end

      # Like `check`, but it sends nothing if the records last long enough, and does not notice that they have ended.
      def prolong(login, idle)
        login.lasting(ttl_ms(idle)).dump == login.dump ? login : check(login, idle) || login
      end

      # Logs the user in, in a request that has been `admitted` with that login, or is anonymous.
      def start(admitted, user, idle, agent:, address:, machine: false)
        if (repeated = admitted&.up_to(user))
          impersonations = keys(admitted).drop(repeated.claims.size).each { |key| @store.delete(key) }
          return prolong(impersonations.any? ? repeated.unconfirmed : repeated, idle)
        end

        # The password may not have been the new user's, so a change of the user counts as an impersonation.
        earlier = admitted ? prolong(admitted, idle).claims : []
        claim = Claim.new(user, new_secret, ttl_ms(idle), admitted ? 0 : Time.now.to_i)
        login = Login.new([*earlier, claim], is_new: admitted.nil? || admitted.new?)
        state = machine ? 'machine' : 'pending' unless admitted
        agent = clean(agent)
        record = NewRecord.new(key: keys(login).last, user:, value: value(agent, clean(address)), agent:,
                               ttl_ms: ttl_ms(idle), lifetime_ms: @lifetime_ms, state:,
                               limit: (@limit unless admitted || machine), limit_prefix: "#{@prefix}d")
        @store.create([record])
        login
      end

      # Logs out. Returns false if somebody else had already ended the login.
      def finish(login)
        # The end of an impersonation ends none of the target's devices, so it leaves their earlier logins alone.
        transitions = [key('t', login.claims.first.user)]
        existed = (transitions | keys(login)).to_h { |key| [key, @store.delete(key)] }
        existed.values_at(*keys(login)).all?
      end

      def devices(user, current = nil) = list(user, current).devices
      def id_of(login) = keys(login).last.delete_prefix(@prefix)

      # Ends every record that the device stands for in the list.
      def end_device(login, id)
        return false unless id.is_a?(String) && DEVICE_ID.match?(id.b)

        transition = key('t', login.user)
        had_transition = @store.delete(transition)
        return had_transition if @prefix + id == transition

        list(login.user, login).ids_with(id).map { |one| @store.delete(@prefix + one) }.any?
      end

      # Moves the record to a new secret, which ends every copy of this device's cookies. Returns nil if it is gone.
      def renew(login)
        return unless login.claims.one? || check(login)

        renewed = login.with_secret(new_secret)
        renewed if @store.rename(keys(login).last, keys(renewed).last, login.user)
      end

      def end_others(login) = @store.delete_user(login.user, @prefix, keys(login).last)
      def end_all(user) = @store.delete_user(user, @prefix)

      # Creates the transition record of each user, and returns their number.
      def create_transition(users, lifetime)
        raise Error, 'The transition has already run. A second run would revive ended logins.' if @store.set?(@marker)

        ms = (lifetime.to_f * 1000).ceil
        count = users.each_slice(TRANSITION_BATCH).sum do |batch|
          records = batch.map { |user| Login.user_id(user) }.map do |user|
            NewRecord.new(key: key('t', user), user:, value: value('', ''), ttl_ms: ms, lifetime_ms: ms)
          end
          @store.create(records)
          records.size
        end
        @store.set(@marker) if count.positive?
        count
      end

      private

      def key(letter, source) = "#{@prefix}#{letter}#{Digest::SHA256.hexdigest(source)[0, 31]}"
      def new_secret = SecureRandom.urlsafe_base64(24)
      def ttl_ms(idle) = (idle.to_f * 1000 * TTL_MARGIN).ceil
      def list(user, current) = DeviceList.new(@store.list(user, @prefix), current && id_of(current))
      def value(agent, address) = JSON.generate({ agent:, address: })

      def keys(login)
        login.claims.each_with_index.map do |claim, index|
          next key('t', claim.user) unless claim.secret

          key(index.zero? ? 'd' : 'i', claim.secret)
        end
      end

      def clean(header)
        header.to_s.byteslice(0, 4 * HEADER_MAX).force_encoding('UTF-8').scrub('').gsub(/\p{Cc}/, '')[0, HEADER_MAX]
      end
    end
  end
end
