# frozen_string_literal: true

module Holdfast
  module Logins
    # One of a user's logins. Its ID is no credential. Browsers supply `agent`, so never mark it as safe HTML.
    Device = Struct.new(:id, :name, :agent, :address, :created_at, :last_used_at, :current, keyword_init: true) do
      def current? = current
      def impersonation? = id.start_with?('i')

      # Whether this entry stands for all of the user's logins from before the gem.
      def transition? = id.start_with?('t')
    end

    NewRecord = Struct.new(:key, :user, :value, :ttl_ms, :lifetime_ms, :limit, :limit_prefix, :agent,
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
          [key, after.user, (after.ttl_ms if after.ttl_ms > before.ttl_ms)]
        end
        lasting if @store.check(checks)
      end

      # Like `check`, but it sends nothing if the records last long enough, and does not notice that they have ended.
      def prolong(login, idle)
        login.lasting(ttl_ms(idle)).dump == login.dump ? login : check(login, idle) || login
      end

      # Logs the user in, in a request that has been `admitted` with that login, or is anonymous.
      def start(admitted, user, idle, agent:, address:)
        if (repeated = admitted&.up_to(user))
          impersonations = keys(admitted).drop(repeated.claims.size).each { |key| @store.delete(key) }
          return prolong(impersonations.any? ? repeated.unconfirmed : repeated, idle)
        end

        # The password may not have been the new user's, so a change of the user counts as an impersonation.
        earlier = admitted ? prolong(admitted, idle).claims : []
        login = Login.new([*earlier, Claim.new(user, new_secret, ttl_ms(idle), admitted ? 0 : Time.now.to_i)])
        agent = clean(agent)
        record = NewRecord.new(key: keys(login).last, user:, value: value(agent, clean(address)), agent:,
                               ttl_ms: ttl_ms(idle), lifetime_ms: @lifetime_ms,
                               limit: (@limit unless admitted), limit_prefix: "#{@prefix}d")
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

      def devices(login)
        @store.list(login.user, @prefix).map do |key, created_ms, used_ms, value, label|
          details = parse(value)
          Device.new(id: key[-32..], name: label.to_s, agent: details['agent'].to_s, address: details['address'].to_s,
                     created_at: time(created_ms), last_used_at: time(used_ms), current: key == keys(login).last)
        end
      end

      def id_of(login) = keys(login).last.delete_prefix(@prefix)

      def end_device(user, id)
        # A shorter ID would be a prefix of other devices' keys.
        return false unless id.is_a?(String) && DEVICE_ID.match?(id.b)

        had_transition = @store.delete(key('t', user))
        @prefix + id == key('t', user) ? had_transition : @store.delete_user(user, @prefix + id).positive?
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
      def time(milliseconds) = Time.zone.at(milliseconds / 1000r)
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

      def parse(value)
        Hash.try_convert(JSON.parse(value.to_s)) || {}
      rescue JSON::ParserError
        {}
      end
    end
  end
end
