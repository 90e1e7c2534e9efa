# frozen_string_literal: true

require 'monitor'
require 'set'

module Holdfast
  module Logins
    # The stand-in for `Server` in tests and development. It admits every login that it has not ended itself, so that
    # test helpers work and a restart logs nobody out.
    class Memory
      Entry = Struct.new(:user, :value, :created_ms, :used_ms, :ends_ms)
      TRANSITION_KEY = /login:t\h{31}\z/

      def initialize
        @entries = {}
        @ended = Set.new
        @markers = Set.new
        @monitor = Monitor.new
      end

      def create(records)
        @monitor.synchronize do
          records.each do |record|
            evict(record) if record.limit
            @entries[record.key] = entry(record.user, record.value, record.lifetime_ms)
          end
        end
      end

      def check(checks)
        @monitor.synchronize { checks.all? { |key, user| admit(key, user) } }
      end

      def rename(key, new_key, user)
        @monitor.synchronize do
          next false unless admit(key, user)

          @entries[new_key] = @entries[key] || entry(user)
          delete(key)
        end
      end

      def delete(key)
        @monitor.synchronize do
          @entries.delete(key)
          TRANSITION_KEY.match?(key) || !@ended.add?(key).nil?
        end
      end

      def delete_user(user, prefix, except = nil)
        @monitor.synchronize { (entries(user, prefix).keys - [except]).count { |key| delete(key) } }
      end

      def list(user, prefix)
        rows = @monitor.synchronize { entries(user, prefix) }
        rows.map { |key, one| [key, one.created_ms, one.used_ms, one.value, nil] }.sort_by(&:second)
      end

      def set?(key) = @markers.include?(key)
      def set(key) = @markers.add(key)

      private

      def now_ms = Time.now.to_r * 1000
      def entry(user, value = '{}', lifetime_ms = nil) = Entry.new(user, value, now_ms, now_ms, ends_ms(lifetime_ms))
      def ends_ms(lifetime_ms) = lifetime_ms ? now_ms + lifetime_ms : Float::INFINITY

      def entries(user, prefix)
        @entries.select { |key, one| one.user == user && key.start_with?(prefix) && one.ends_ms > now_ms }
      end

      def evict(record)
        recent_first = entries(record.user, record.limit_prefix).sort_by { |_, one| -one.used_ms }.map(&:first)
        recent_first.drop(record.limit - 1).each { |key| delete(key) }
      end

      def admit(key, user)
        return true if TRANSITION_KEY.match?(key)
        return false if @ended.include?(key)

        one = @entries[key] ||= entry(user)
        one.used_ms = now_ms
        one.user == user && one.ends_ms > now_ms
      end
    end
  end
end
